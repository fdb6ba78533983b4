/** Tests the site that `pnpm docs:build` has built. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { extname, join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { launch } from "@quorate/test-kit/browser";
import { serveBuiltSite, SITE_DIRECTORY as SITE } from "@quorate/test-kit/built-site";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";

const site = await serveBuiltSite();
afterAll(() => site.close());
const browser = await launch();
afterAll(() => browser.close());

async function open(path, width = 1_280) {
  const page = await browser.newPage({ viewport: { width, height: 800 } });
  onTestFinished(() => page.close());
  await page.goto(site.url + path);
  // Vue sets this property once it has taken over the page.
  await page.waitForFunction(() => "__vue_app__" in document.querySelector("#app"));
  return page;
}

describe("the search", () => {
  it.each([
    ["electionTimeoutMs", "NodeOptions", "start an election"],
    ["memoryBytes", "RunOptions", "The memory limit for the process"],
    ["maxClockDrift", "LocksOptions", "rates of two machines' clocks"],
  ])("finds %s of %s and leads to its description", async (option, owner, description) => {
    const page = await open("/getting-started");
    await page.getByRole("button", { name: "Search" }).click();
    await page.getByRole("searchbox").fill(option);
    await page.getByRole("link", { name: new RegExp(`> ${owner} > ${option}$`) }).click();
    await page.waitForURL(/\/options\/.*#/);
    const id = new URL(page.url()).hash;
    expect(await page.locator(`${id} + p + p`).textContent()).toContain(description);
  });
});

describe("a linked name", () => {
  it.each([
    ["/reference/mapreduce", "RunOptions", "_quorate_mapreduce.RunOptions.html", "#memorybytes"],
    ["/reference/stream", "RunOptions", "_quorate_stream.RunOptions.html", "#keygroups"],
    ["/reference/stream-operations", "RunOptions.restart", "RunOptions.html#restart", "#restart"],
  ])("on %s, %s opens the API page of the right package", async (path, name, url, member) => {
    const page = await open(path);
    await page.getByRole("link", { name, exact: true }).click();
    await page.waitForURL((current) => current.href.endsWith(url));
    await page.waitForLoadState();
    expect(await page.locator(member).count()).toBe(1);
  });
});

it.each([1_280, 1_440])("code neither wraps nor scrolls in a window of %i px", async (width) => {
  const page = await open("/reference/raft", width);
  const { lineHeights, overflows } = await page.evaluate(() => ({
    lineHeights: [...document.querySelectorAll("pre .line")]
      .filter((line) => line.textContent !== "")
      .map((line) => Math.round(line.getBoundingClientRect().height)),
    overflows: [...document.querySelectorAll("pre")].map(
      (pre) => pre.scrollWidth - pre.clientWidth,
    ),
  }));
  expect(new Set(lineHeights).size).toBe(1);
  expect(new Set(overflows)).toEqual(new Set([0]));
});

it("llms.txt lists every guide, and each of its links leads to a file of the site", () => {
  const text = readFileSync(join(SITE, "llms.txt"), "utf8");
  const links = [...text.matchAll(/\]\((.+?)\)/g)].map(([, href]) => href);
  const guides = readdirSync(join(ROOT, "docs/reference"));
  expect(text).toMatch(/^# Quorate\n\n> /);
  expect(links).toEqual(
    expect.arrayContaining(guides.map((name) => `${site.prefix}/source/docs/reference/${name}`)),
  );
  expect(links.filter((href) => !existsSync(join(SITE, href.slice(site.prefix.length))))).toEqual(
    [],
  );
});

it("every link and image of every page leads to a file under the site's prefix", () => {
  const files = readdirSync(SITE, { recursive: true, encoding: "utf8" }).filter(
    (file) => extname(file) !== "",
  );
  const served = new Set(
    files
      .flatMap((file) => [file, file.replace(/(index)?\.html$/, "")])
      .map((path) => `${site.prefix}/${path}`),
  );
  const broken = files
    .filter((file) => file.endsWith(".html") && !file.startsWith("source/"))
    .flatMap((file) => {
      const links = readFileSync(join(SITE, file), "utf8").matchAll(
        /<(?:a|img|link|script)\b[^>]*? (?:href|src)="(?![a-z]+:)([^"#]+)/g,
      );
      return [...new Set(Array.from(links, ([, href]) => href))]
        .filter((href) => !served.has(new URL(href, `${site.url}/${file}`).pathname))
        .map((href) => `${file}: ${href}`);
    });
  expect(broken.slice(0, 20)).toEqual([]);
});
