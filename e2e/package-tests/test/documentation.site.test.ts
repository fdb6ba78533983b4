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

/** The matches of `pattern` in a page of the manual. */
function namesIn(document, pattern) {
  return readFileSync(join(ROOT, "docs", document), "utf8").match(pattern);
}

function builtPages() {
  return readdirSync(SITE, { recursive: true, encoding: "utf8" }).filter(
    (file) => file.endsWith(".html") && !file.startsWith("source/"),
  );
}

/** Enters each query into the search box, and returns its results, best first. */
async function search(queries) {
  const page = await open("/getting-started");
  await page.getByRole("button", { name: "Search" }).click();
  await page.getByRole("searchbox").fill("quorum");
  await page.locator(".VPLocalSearchBox .result").first().waitFor();
  // The search box waits for a pause in the typing, which this clock skips.
  await page.clock.install();
  const found = [];
  for (const query of queries) {
    await page.getByRole("searchbox").fill(query);
    await page.clock.fastForward(1_000);
    const results = await page.locator(".VPLocalSearchBox .result").evaluateAll((links) =>
      links.map((link) => ({
        url: link.getAttribute("href"),
        title: link.ariaLabel.split(" > ").at(-1),
      })),
    );
    found.push({ query, results });
  }
  return found;
}

describe("the search", () => {
  it("offers the row of every warning code first, and each row has that anchor", async () => {
    const codes = namesIn("warnings.md", /(?<=^\| `)QUORATE_\w+/gm);
    const ids = codes.map((code) => code.toLowerCase());
    expect((await search(codes)).map(({ results }) => results[0]?.url)).toEqual(
      ids.map((id) => `${site.prefix}/warnings#${id}`),
    );
    const page = await open("/warnings");
    expect(await page.locator("tr[id]").evaluateAll((rows) => rows.map(({ id }) => id))).toEqual(
      ids,
    );
  });

  it("scrolls to the row of a warning code", async () => {
    const page = await open("/getting-started");
    await page.getByRole("button", { name: "Search" }).click();
    await page.getByRole("searchbox").fill("QUORATE_STATE_QUOTA");
    await page.getByRole("link", { name: "Warning codes > QUORATE_STATE_QUOTA" }).click();
    await expect.poll(() => isInView(page.locator("#quorate_state_quota"))).toBe(true);
  });

  it("offers every function and class among the first three results", async () => {
    const names = new Set(namesIn("options/functions.md", /(?<=^### )\w+/gm));
    const missed = (await search(names)).filter(
      ({ query, results }) =>
        !results
          .slice(0, 3)
          .some(({ url, title }) => url.includes("/functions#") && title.split("(")[0] === query),
    );
    expect(missed).toEqual([]);
  });

  it("offers a section about each term of the glossary first", async () => {
    const missed = (await search(namesIn("glossary.md", /(?<=^## ).+/gm))).filter(
      ({ query, results }) => !results[0]?.title.toLowerCase().includes(query.toLowerCase()),
    );
    expect(missed.map(({ query, results }) => [query, results[0]])).toEqual([]);
  });

  it("offers the guide to a concept first", async () => {
    const guides = {
      mutex: "distributed-lock",
      semaphore: "distributed-lock",
      "leader election": "distributed-lock-election",
      "sticky sessions": "load-balancer-sessions",
      "reverse proxy": "load-balancer-http",
      "service discovery": "registry",
      "point-in-time recovery": "replication-history",
      CDC: "stream-postgres-changes",
      logrotate: "stream-log-rotation",
      saga: "transactions-sagas",
    };
    const found = await search(Object.keys(guides));
    expect(found.map(({ results }) => results[0]?.url.split("#")[0])).toEqual(
      Object.values(guides).map((name) => `${site.prefix}/reference/${name}`),
    );
  });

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

  it("finds a function and leads to its API page", async () => {
    const page = await open("/getting-started");
    await page.getByRole("button", { name: "Search" }).click();
    await page.getByRole("searchbox").fill("createLocks");
    await page.getByRole("link", { name: /^API index > .* > createLocks\(\)$/ }).click();
    await page.waitForURL(/\/options\/functions#/);
    await page.locator(`${new URL(page.url()).hash} + p + p a`).click();
    await page.getByRole("heading", { name: "Function createLocks" }).waitFor();
    expect(page.url()).toContain("/api/functions/");
  });
});

/** Whether a reader sees the middle of an element, which nothing covers or clips. */
function isInView(locator) {
  return locator.evaluate((element) => {
    const { x, y, width, height } = element.getBoundingClientRect();
    return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  });
}

function currentEntry(page) {
  return page.locator(".VPSidebar .is-active > .item a");
}

describe("the sidebar", () => {
  it("has an entry for every page but the front page", async () => {
    const page = await open("/getting-started");
    const listed = await page
      .locator(".VPSidebar a")
      .evaluateAll((links) => links.map((link) => link.pathname));
    const unlisted = builtPages()
      .filter((file) => !/^(api\/|404\.html|index\.html)/.test(file))
      .map((file) => `${site.prefix}/${file.replace(/(index)?\.html$/, "")}`)
      .filter((path) => !listed.includes(path));
    expect(unlisted).toEqual([]);
  });

  it.each(["/reference/", "/reference/stream-benchmarks", "/reference/wal", "/ci-and-releases"])(
    "shows the entry of %s when the page is loaded",
    async (path) => {
      const page = await open(path);
      await expect.poll(() => isInView(currentEntry(page))).toBe(true);
      expect(await currentEntry(page).getAttribute("href")).toBe(site.prefix + path);
    },
  );

  it("shows the entry of a page that a link opens, also in the menu of a phone", async () => {
    for (const width of [1_280, 375]) {
      const page = await open("/reference/", width);
      await page.locator("summary", { hasText: "power loss" }).click();
      await page.locator(".vp-doc").getByRole("link", { name: "Use the write-ahead log" }).click();
      await page.getByRole("heading", { name: "Use the write-ahead log" }).waitFor();
      if (width === 375) await page.getByRole("button", { name: "Menu" }).click();
      await expect.poll(() => isInView(currentEntry(page))).toBe(true);
      expect(await currentEntry(page).innerText()).toBe("Use the write-ahead log");
    }
  });
});

it("the index of the reference folds the guides of each package", async () => {
  const page = await open("/reference/");
  expect((await page.locator(".vp-doc summary code:first-child").allInnerTexts()).sort()).toEqual(
    readdirSync(join(ROOT, "packages")).sort(),
  );
  expect(await page.locator(".vp-doc details a:visible").count()).toBe(0);
});

describe("the pager", () => {
  it(
    "leads through every page of the sidebar once, in both directions",
    { timeout: 300_000 },
    async () => {
      const page = await open("/getting-started");
      const listed = await page
        .locator(".VPSidebar a:not([target])")
        .evaluateAll((links) => links.map((link) => link.pathname));
      expect(listed).toEqual([...new Set(listed)]);
      expect(await page.evaluate(followPager)).toEqual(
        listed.map((path, at) => ({ path, previous: listed[at - 1] })),
      );
    },
  );

  it.each([
    ["/packages/raft", "/reference/replication-replicate"],
    ["/reference/replication-large-state", "/reference/raft"],
    ["/reference/replication-recovery", "/reference/replication-runbook"],
  ])("continues from %s with %s", async (path, next) => {
    const page = await open(path);
    expect(await page.locator(".pager-link.next").getAttribute("href")).toBe(site.prefix + next);
  });
});

/** Runs in the browser. Clicks Next until there is none, and returns each page with its Previous link. */
async function followPager() {
  const visited = [];
  for (;;) {
    const previous = document.querySelector(".pager-link.prev")?.pathname;
    visited.push({ path: location.pathname, previous });
    const link = document.querySelector(".pager-link.next");
    if (link === null) return visited;
    const { pathname } = link;
    if (visited.some(({ path }) => path === pathname))
      throw new Error(`The pager returns to ${pathname}`);
    const content = document.querySelector(".vp-doc > div");
    await new Promise((resolve) => {
      const observer = new MutationObserver(() => {
        if (content.isConnected) return;
        observer.disconnect();
        resolve();
      });
      observer.observe(document.body, { childList: true, subtree: true });
      link.click();
    });
    if (document.querySelector(".NotFound")) throw new Error(`${pathname} shows a 404`);
  }
}

describe("the API reference", () => {
  it.each([
    ["guide", "Replicate state", "Replicate state"],
    ["error class", "ReplicationError", "Class ReplicationError"],
  ])("links a function to its %s", async (_kind, name, heading) => {
    const page = await browser.newPage();
    onTestFinished(() => page.close());
    await page.goto(`${site.url}/api/functions/_quorate_raft.replicate.html`);
    await page.locator(".col-content").getByRole("link", { name, exact: true }).click();
    await page.waitForURL((url) => !url.href.includes("/functions/"));
    expect(await page.locator("h1").textContent()).toContain(heading);
  });

  it("wraps an import path in the outline only after a slash or a hyphen", async () => {
    const page = await browser.newPage({ viewport: { width: 1_280, height: 800 } });
    onTestFinished(() => page.close());
    await page.goto(`${site.url}/api/index.html`);
    const words = await page.locator(".tsd-page-navigation a > span").evaluateAll((names) =>
      names
        .flatMap((name) => Array.from(name.childNodes))
        .filter((node) => node instanceof Text)
        .map((node) => {
          const range = document.createRange();
          range.selectNode(node);
          return { text: node.data, lines: range.getClientRects().length };
        }),
    );
    expect(words).toContainEqual({ text: "hashing", lines: 1 });
    expect(words.filter(({ lines }) => lines > 1)).toEqual([]);
  });

  it("prints no error class in braces", () => {
    const pages = readdirSync(join(SITE, "api"), { recursive: true, encoding: "utf8" });
    const withBraces = pages
      .filter((file) => file.endsWith(".html"))
      .filter((file) => /\{\w*Error\b/.test(readFileSync(join(SITE, "api", file), "utf8")));
    expect(withBraces).toEqual([]);
  });
});

it("the options of Raft start with those of replicate()", async () => {
  const page = await open("/options/raft");
  expect(await page.locator(".vp-doc h2").first().textContent()).toContain("ReplicateOptions");
});

it("the home page shows the version, and leads to a changelog that has it", async () => {
  const { version } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const page = await open("/");
  await page.getByRole("button", { name: `v${version}` }).hover();
  await page.locator(".VPNav").getByRole("link", { name: "raft", exact: true }).click();
  await page.getByRole("heading", { name: version }).waitFor();
  expect(page.url()).toBe(`${site.url}/changelog/raft`);
});

it.each([768, 960, 1_100])("the navigation bar fits a window of %i px", async (width) => {
  const page = await open("/getting-started", width);
  const lastControl = await page.locator(".VPNavBarExtra").boundingBox();
  expect(lastControl.x + lastControl.width).toBeLessThanOrEqual(width);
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

it("every link to a section leads to an anchor of its page", () => {
  const pages = builtPages().map((file) => ({
    url: `${site.url}/${file.replace(/(?<!^api\/.*)(index)?\.html$/, "")}`,
    html: readFileSync(join(SITE, file), "utf8"),
  }));
  const anchors = new Set(
    pages.flatMap(({ url, html }) =>
      Array.from(html.matchAll(/ id="([^"]+)"/g), ([, id]) => new URL(`#${id}`, url).href),
    ),
  );
  const broken = pages.flatMap(({ url, html }) =>
    Array.from(html.matchAll(/<a\b[^>]*? href="(?![a-z]+:)([^"#]*#[^"]+)"/g), ([, href]) => href)
      // Such a fragment holds a run of the playground.
      .filter((href) => !href.includes("#run="))
      .filter((href) => !anchors.has(new URL(href, url).href))
      .map((href) => `${url}: ${href}`),
  );
  expect(broken.slice(0, 20)).toEqual([]);
});
