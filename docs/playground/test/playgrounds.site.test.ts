import { CHROMIUM, complaintsOf, launch, WHERE_CHROMIUM } from "@quorate/test-kit/browser";
import type { Browser, BrowserContextOptions, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type BuiltSite, serveBuiltSite } from "@quorate/test-kit/built-site";

const PHONE = { viewport: { width: 375, height: 667 }, hasTouch: true };
const PAGES = ["raft", "paxos", "zab", "consistent-hashing", "load-balancer"].map(
  (name) => `/how-it-works/${name}`,
);
/** More steps than any goal in these tests needs. */
const MAX_STEPS = 120;

let site: BuiltSite;
let browser: Browser;

/** Opens an empty page. The test fails if the page logs an error. */
async function newPage(options: BrowserContextOptions = {}): Promise<Page> {
  const context = await browser.newContext(options);
  const page = await context.newPage();
  const complaints = complaintsOf(page);
  onTestFinished(async () => {
    await context.close();
    expect(complaints).toEqual([]);
  });
  return page;
}

/** The playground under "Try it", or on the front page. */
function main(page: Page): Locator {
  return page.locator(".playground:not(.guided)");
}

async function show(page: Page): Promise<void> {
  await main(page).scrollIntoViewIfNeeded();
  await main(page).locator(".frame").waitFor();
}

async function open(path: string, options: BrowserContextOptions = {}): Promise<Page> {
  const page = await newPage(options);
  await page.goto(site.url + path);
  await show(page);
  return page;
}

function button(page: Page, name: string | RegExp): Locator {
  return main(page).getByRole("button", { name, exact: true });
}

/** Presses Step with the keyboard until `goal` exists. */
async function stepUntil(page: Page, goal: Locator): Promise<void> {
  await tabTo(page, button(page, "Step"));
  for (let steps = 0; steps < MAX_STEPS && (await goal.count()) === 0; steps++) {
    await page.keyboard.press("Enter");
  }
  expect(await goal.count()).toBeGreaterThan(0);
}

/** Moves the focus from the playground's first control to `target`, with the Tab key. */
async function tabTo(page: Page, target: Locator): Promise<void> {
  const element = await target.elementHandle();
  await main(page).locator("button, input").first().focus();
  for (let tabs = 0; tabs < 40; tabs++) {
    if (await element.evaluate((each) => each.matches(":focus"))) return;
    await page.keyboard.press("Tab");
  }
  throw new Error("The Tab key does not reach the control");
}

async function press(page: Page, name: string | RegExp): Promise<void> {
  await tabTo(page, button(page, name));
  await page.keyboard.press("Enter");
}

function cells(page: Page, node: string, name: RegExp): Locator {
  return main(page)
    .getByRole("row", { name: `Log of ${node}` })
    .getByRole("cell", { name });
}

function numberIn(text: string | null, pattern: RegExp): number {
  return Number(pattern.exec(text ?? "")?.[1]);
}

describe.skipIf(!CHROMIUM)(`the built site ${WHERE_CHROMIUM}`, () => {
  beforeAll(async () => {
    site = await serveBuiltSite();
    browser = await launch();
    return () => browser.close();
  });

  afterAll(() => site.close());

  it.each([
    ["/", "committed"],
    ["/how-it-works/paxos", "decided"],
    ["/how-it-works/zab", "committed"],
  ])("elects a new leader that has the committed value on %s, by keyboard", async (path, word) => {
    const page = await open(path);
    await tabTo(page, main(page).getByRole("textbox", { name: "Value" }));
    await page.keyboard.type("42");
    await page.keyboard.press("Enter");
    const committed = new RegExp(`^42, [^,]+, ${word}$`);
    expect(await cells(page, "A", /^42, .*, not /).count()).toBe(1);
    await stepUntil(page, cells(page, "A", committed));
    await press(page, "Crash A");
    const leader = button(page, /^Node [B-E]: leader/);
    await stepUntil(page, leader);
    const name = await leader.locator("b").innerText();
    expect(await main(page).locator(".narration").innerText()).toContain(
      `${name} became the leader`,
    );
    await stepUntil(page, cells(page, name, committed));
  });

  it.each([
    ["Free play", "no-preference", true],
    ["Free play", "reduce", false],
    ["A leader in a minority", "no-preference", false],
  ] as const)(
    "in %s with the motion setting %s, replaces a crashed leader without Play: %s",
    async (scenario, reducedMotion, runs) => {
      const page = await newPage({ reducedMotion });
      await page.clock.install();
      await page.goto(`${site.url}/`);
      await show(page);
      await main(page).getByLabel("Scenario").selectOption(scenario);
      await button(page, "Crash A").click();
      await page.clock.runFor(120_000);
      expect(await button(page, /^Node [B-E]: leader/).count()).toBe(runs ? 1 : 0);
      if (runs) await button(page, "Stop").click();
      expect(await main(page).locator(".guide").innerText()).toContain("Press Step or Play");
    },
  );

  it("deposes a paused leader, which learns of that when it resumes", async () => {
    const page = await open("/how-it-works/raft");
    await press(page, "Pause A");
    await stepUntil(page, button(page, /^Node [B-E]: leader/));
    await press(page, "Resume A");
    expect(await button(page, /^Node .: leader/).count()).toBe(2);
    await stepUntil(page, button(page, "Node A: follower, term 2"));
  });

  it("delivers neither a dropped message nor one on a cut link, on a phone", async () => {
    const page = await open("/", { ...PHONE, reducedMotion: "reduce" });
    await button(page, /^Drop the message from A to B/).tap();
    await button(page, "Cut the link between A and C").tap();
    await button(page, "Step").tap();
    const counts = ["B", "C", "D", "E"].map((node) => cells(page, node, /^z,/).count());
    expect(await Promise.all(counts)).toEqual([0, 0, 1, 1]);
  });

  it("plays figure 8 to its end, where the entry is gone", async () => {
    const page = await newPage();
    await page.clock.install();
    await page.goto(`${site.url}/how-it-works/raft`);
    await show(page);
    await main(page).getByLabel("Scenario").selectOption("Figure 8: a majority is not enough");
    await stepUntil(page, main(page).getByText("on three of five nodes"));
    expect(await main(page).getByRole("cell", { name: "x, term 1, not committed" }).count()).toBe(
      3,
    );
    await button(page, "Play").click();
    await page.clock.runFor(600_000);
    expect(await main(page).locator(".guide").innerText()).toContain("gone from every log");
    expect(await main(page).getByRole("cell", { name: /^x,/ }).count()).toBe(0);
    expect(await button(page, "Play").count()).toBe(1);
  });

  it("makes a Paxos proposer adopt an earlier value", async () => {
    const page = await open("/how-it-works/paxos");
    await main(page).getByLabel("Scenario").selectOption("Adopting an earlier value");
    await stepUntil(page, main(page).getByText("Slot 1 holds"));
    expect(await cells(page, "E", /^x, ballot 2\.E, decided$/).count()).toBe(1);
  });

  it("reproduces a run from its link, and scrolls to it", async () => {
    const page = await open("/how-it-works/raft", {
      permissions: ["clipboard-read", "clipboard-write"],
    });
    await press(page, "Isolate A");
    await stepUntil(page, button(page, /^Node [B-E]: leader/));
    await press(page, "Copy link");
    await main(page).getByText("was copied").waitFor();
    const copy = await newPage();
    await copy.goto(await page.evaluate(() => navigator.clipboard.readText()));
    await main(copy).locator(".frame").waitFor();
    for (const part of [".diagram", ".logs", ".story", ".messages"]) {
      expect(await main(copy).locator(part).ariaSnapshot()).toBe(
        await main(page).locator(part).ariaSnapshot(),
      );
    }
  });

  it("starts a new run after Copy link, Reset and a reload", async () => {
    const page = await open("/how-it-works/raft", { reducedMotion: "reduce" });
    await press(page, "Crash A");
    await press(page, "Copy link");
    await page.waitForURL(/#run=/);
    await press(page, "Reset");
    await page.reload();
    await show(page);
    expect(await button(page, "Crash A").count()).toBe(1);
  });

  it.each(["raft", "paxos", "zab"])(
    "keeps the widest value inside its cell of the %s log, on a phone",
    async (name) => {
      const page = await open(`/how-it-works/${name}`, PHONE);
      await main(page).getByRole("textbox", { name: "Value" }).fill("WWW");
      await page.keyboard.press("Enter");
      const marginsPx = await cells(page, "A", /^WWW,/)
        .locator(".cell")
        .evaluate((cell) => {
          const { left, right } = cell.getBoundingClientRect();
          const parts = [...cell.children].map((part) => part.getBoundingClientRect());
          return parts.flatMap((part) => [part.left - left, right - part.right]);
        });
      expect(Math.min(...marginsPx)).toBeGreaterThanOrEqual(0);
    },
  );

  it("continues a run when the reader returns to its page", async () => {
    const page = await open("/how-it-works/raft");
    await press(page, "Crash A");
    await page.getByRole("link", { name: "Raft, Paxos or Zab?" }).last().click();
    await page.getByRole("heading", { name: "Raft, Paxos or Zab?" }).waitFor();
    await page.goBack();
    await show(page);
    expect(await button(page, "Restart A").count()).toBe(1);
    expect(await page.getByText("In a clone, run").count()).toBe(0);
  });

  it.each(["raft", "paxos", "zab"])(
    "shows nodes, logs, story, Step and Crash together on a phone, throughout the scenarios of %s",
    async (name) => {
      const page = await open(`/how-it-works/${name}`, { ...PHONE, reducedMotion: "reduce" });
      const menu = (await page.locator(".VPLocalNav").boundingBox())!;
      for (const title of await main(page)
        .getByLabel("Scenario")
        .locator("option")
        .allTextContents()) {
        await main(page).getByLabel("Scenario").selectOption(title);
        const heightPx = await main(page)
          .locator(".frame")
          .evaluate((frame) => {
            const parts = [
              ...frame.querySelectorAll(".diagram, .process, table, .playback, .story"),
            ];
            const heights: number[] = [];
            do {
              const boxes = parts.map((part) => part.getBoundingClientRect());
              heights.push(
                Math.max(...boxes.map(({ bottom }) => bottom)) -
                  Math.min(...boxes.map(({ top }) => top)),
              );
              frame.querySelector<HTMLElement>(".primary")!.click();
            } while (frame.querySelector(".guide b"));
            return Math.max(...heights);
          });
        expect(heightPx).toBeLessThanOrEqual(PHONE.viewport.height - menu.height);
      }
    },
  );

  it("runs a scenario in its section, where the node with the shortest timer stands first", async () => {
    const page = await open("/how-it-works/raft#run=raft.free.1.s3-cA");
    const guided = page.locator("#electing-a-leader ~ .guided:has(+ #writing)");
    await guided.scrollIntoViewIfNeeded();
    await guided.getByRole("heading", { name: "An election" }).waitFor();
    const timers = (await guided.locator(".time-left").allTextContents()).map((text) =>
      numberIn(text, /(\d+) ms/),
    );
    expect(timers).toHaveLength(5);
    await guided.getByRole("button", { name: "Step" }).click();
    expect(await guided.locator(".narration").innerText()).toContain(
      `${Math.min(...timers)} ms passed. A heard from no leader`,
    );
    expect(await button(page, "Restart A").count()).toBe(1);
  });

  it.each([
    ["no-preference", true],
    ["reduce", false],
  ] as const)(
    "with the motion setting %s, moves requests unasked: %s",
    async (reducedMotion, moves) => {
      const page = await newPage({ reducedMotion });
      await page.clock.install();
      await page.goto(`${site.url}/how-it-works/load-balancer`);
      await show(page);
      const queues = page.locator(".queues").first();
      await queues.locator("circle").first().waitFor();
      const before = await queues.innerHTML();
      await page.clock.runFor(1_000);
      expect((await queues.innerHTML()) !== before).toBe(moves);
    },
  );

  it("grows a queue at the slow server only with round-robin", async () => {
    const page = await open("/how-it-works/load-balancer");
    await page.getByRole("slider", { name: "Time" }).press("End");
    const waiting = async (at: number): Promise<number> =>
      numberIn(await main(page).getByRole("img").nth(at).getAttribute("aria-label"), /(\d+)/);
    expect(await waiting(0)).toBeGreaterThan(100);
    expect(await waiting(1)).toBeLessThan(3);
  });

  it("explains a bad link, and still works", async () => {
    const page = await open("/#run=raft.free.1.s3-rA");
    expect(await main(page).locator(".notice").innerText()).toContain("A is running, not crashed");
    await stepUntil(page, cells(page, "A", /^z, term 1, committed/));
  });

  it("animates messages only for a reader who has not asked for reduced motion", async () => {
    const page = await open("/");
    const animation = (): Promise<string> =>
      page
        .locator(".message")
        .first()
        .evaluate((each) => getComputedStyle(each).animationName);
    expect(await animation()).toBe("leave");
    await page.emulateMedia({ reducedMotion: "reduce" });
    expect(await animation()).toBe("none");
  });

  it("moves few keys on the ring, and most with modulo hashing", async () => {
    const page = await open("/how-it-works/consistent-hashing");
    const moved = async (name: string): Promise<number> => {
      const heading = main(page).getByRole("group", { name, exact: true }).getByRole("heading");
      return numberIn(await heading.textContent(), /\((\d+)%\)/);
    };
    await tabTo(page, main(page).getByRole("slider"));
    await page.keyboard.press("End");
    for (const change of ["Add node F", "Remove node B"]) {
      await press(page, change);
      expect(await moved("Hash ring")).toBeLessThan(25);
      expect(await moved("Modulo hashing")).toBeGreaterThan(70);
    }
    expect(await main(page).locator(".summary").innerText()).toContain("Removing B moved");
  });

  it("takes requests from a slowed server with the default policy, but not with round-robin", async () => {
    const page = await open("/how-it-works/load-balancer");
    const share = async (name: string): Promise<number> => {
      const bar = main(page).getByRole("group", { name }).getByRole("listitem").nth(2);
      return numberIn(await bar.textContent(), /(\d+)%/);
    };
    expect(await share("Second policy")).toBeGreaterThan(10);
    await tabTo(page, main(page).getByRole("slider", { name: "Server 3" }));
    await page.keyboard.press("End");
    expect(await share("First policy")).toBe(20);
    expect(await share("Second policy")).toBeLessThan(5);
    await main(page).getByRole("combobox", { name: "First policy" }).selectOption("least-requests");
    expect(await share("First policy")).toBeLessThan(10);
  });

  it.each(PAGES)("downloads only the playground of %s, and only when it is shown", async (path) => {
    const page = await newPage({ viewport: { width: 375, height: 200 } });
    const chunks: string[] = [];
    page.on("request", (request) => {
      if (request.url().includes("-playground.")) chunks.push(request.url());
    });
    await page.goto(site.url + path, { waitUntil: "networkidle" });
    expect(chunks).toEqual([]);
    await show(page);
    expect(chunks).toHaveLength(1);
  });

  it.each(["/", ...PAGES])("fits %s on a phone, with no text under 11 px", async (path) => {
    const page = await open(path, { ...PHONE, colorScheme: "dark" });
    const frame = main(page).locator(".frame");
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(375);
    expect(await frame.evaluate((each) => each.scrollWidth - each.clientWidth)).toBe(0);
    const sizes = await frame.evaluate((whole) =>
      [...whole.querySelectorAll("*")].map((each) => {
        const scale = each instanceof SVGTextElement ? each.getScreenCTM()!.a : 1;
        return scale * Number.parseFloat(getComputedStyle(each).fontSize);
      }),
    );
    expect(Math.min(...sizes)).toBeGreaterThanOrEqual(11);
  });
});
