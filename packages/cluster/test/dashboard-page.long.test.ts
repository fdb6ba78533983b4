import { CHROMIUM, launch } from "@quorate/test-kit/browser";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { dashboardFiles } from "../src/dashboard.ts";
import type { PageState, ProcessView } from "../src/gateway/administration/page-state.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { sendProblem } from "../src/gateway/http/answers.ts";

const TIME = "2030-01-01T12:00:00.000Z";
const SHARDS = ["coordination", "shard-1", "shard-2", "shard-3"];
const LATENCY = { queueMs: 0.02, processingMs: 13.4, transmissionMs: 0.3, meanMs: 14, p99Ms: 120 };

const STATE: PageState = {
  time: TIME,
  health: { level: "good", headline: "All is well", explanation: "Any one node may fail." },
  story: [],
  nodes: ["n1", "n2", "n3"].map((id) => ({
    id,
    state: "up",
    restarts: 0,
    replicas: Object.fromEntries(
      SHARDS.map((name) => [name, { role: id === "n2" ? "leader" : "follower", behind: 0 }]),
    ),
  })),
  shards: SHARDS.map((name) => ({ name, term: 7 })),
  services: ["s1", "s2", "s3"].map((id) => ({
    id,
    state: "healthy",
    picks: 1_234_567,
    failures: 0,
    retries: 5,
    restarts: 0,
    latency: LATENCY,
  })),
  others: [{ id: "dispatcher-1", state: "up" }],
  locks: [{ name: "dispatch", holders: [{ holder: "dispatcher-1", token: "41" }], waiting: 1 }],
  config: { features: { acceptOrders: true } },
  alerts: [],
  events: [{ id: 1, time: TIME, level: "info", text: "n2 leads shard-1 after 0.9 s" }],
  traffic: Array.from({ length: 300 }, (_, at) => ({
    at: Date.parse(TIME) / 1_000 - 300 + at,
    answered: 100,
    failed: 0,
    latency: { p50Ms: 3, p99Ms: 20, maxMs: 30 },
    parts: LATENCY,
  })),
  isDemo: true,
};

/** Evaluates to the labels of the buttons that extend past their card. */
const OVERFLOWING_BUTTONS = `[...document.querySelectorAll(".panel button")]
  .filter((button) => button.getBoundingClientRect().right > button.closest(".panel").getBoundingClientRect().right)
  .map((button) => button.ariaLabel)`;

describe.skipIf(!CHROMIUM)("the dashboard (requires Chromium on the PATH)", () => {
  const server = createProblemServer();
  let browser: Browser;
  let page: Page;
  /** Replaces fields of `STATE`. */
  let changed: Partial<PageState> = {};
  let isReachable = true;
  /** Delays the response to a change of the settings. */
  let held: Promise<unknown> | undefined;
  let kills = 0;

  beforeAll(async () => {
    server.get<{ Querystring: { readonly event: string } }>("/dashboard", ({ query }, reply) => {
      if (!isReachable) return sendProblem(reply, 503, "stopping");
      return { ...STATE, ...(query.event !== "0" && { events: [], traffic: [] }), ...changed };
    });
    server.patch("/config", async (_, reply) => {
      await held;
      return sendProblem(reply, 504, "timeout");
    });
    server.post("/processes/n2/kill", (_, reply) => (kills++, reply.code(204).send()));
    server.post("/processes/s1/pause", (_, reply) => sendProblem(reply, 503, "s1 is not running"));
    for (const [path, { headers, body }] of await dashboardFiles()) {
      server.get(path, (_, reply) => reply.headers(headers).send(body));
    }
    browser = await launch();
    page = await browser.newPage();
    await page.goto(await server.listen({ host: "127.0.0.1", port: 0 }));
    await page.getByText("All is well").waitFor();
  }, 60_000);

  beforeEach(async () => {
    [changed, isReachable] = [{}, true];
    await page.setViewportSize({ width: 1_440, height: 800 });
  });

  /** Serves a changed state, and resolves when the page shows it. */
  async function show(fields: Partial<PageState>, level: "good" | "bad" = "good"): Promise<void> {
    const explanation = crypto.randomUUID();
    changed = { ...fields, health: { level, headline: "Changed", explanation } };
    await page.getByText(explanation).waitFor();
  }

  afterAll(async () => {
    await browser.close();
    await server.close();
  });

  it.each([375, 800, 1_241, 1_280, 1_360, 1_440])(
    "keeps every button inside its card at %i px",
    async (width) => {
      await page.setViewportSize({ width, height: 800 });
      expect(await page.evaluate(OVERFLOWING_BUTTONS)).toEqual([]);
    },
  );

  it.each([8, 32])("keeps the buttons of five nodes with %i shards in view", async (length) => {
    const shards = Array.from({ length }, (_, at) => ({ name: `shard-${at + 1}`, term: 12 }));
    const nodes = [1, 2, 3, 4, 5].map((at) => ({ ...STATE.nodes[0]!, id: `n${at}` }));
    await show({ shards, nodes });
    expect(await page.evaluate(OVERFLOWING_BUTTONS)).toEqual([]);
  });

  it.each([3, 4, 5])("shows every column beside the buttons, with %i shards", async (length) => {
    const shards = Array.from({ length }, (_, at) => ({ name: `shard-${at + 1}`, term: 12 }));
    const faults = ["paused", "cut off"] as const;
    const nodes = [1, 2, 3, 4, 5].map((at) => ({ ...STATE.nodes[0]!, id: `n${at}` }));
    await show({ shards, nodes: nodes.with(0, { ...nodes[0]!, faults }) });
    const panel = page.getByRole("region", { name: "Nodes" });
    for (const width of [1_241, 1_360, 1_440]) {
      await page.setViewportSize({ width, height: 800 });
      expect(await panel.evaluate((each) => each.scrollWidth - each.clientWidth)).toBe(0);
    }
  });

  it.each(["n1", "s3"])("shows Resume where Pause was for %s, despite events", async (id) => {
    await show({});
    const before = (await page.getByRole("button", { name: `Pause ${id}` }).boundingBox())!;
    const pause = <P extends ProcessView>(each: P): P =>
      each.id === id ? { ...each, faults: ["paused"] } : each;
    const text = "none of the 1,234 orders acknowledged around the failure is missing, it says";
    await show({
      nodes: STATE.nodes.map(pause),
      services: STATE.services.map(pause),
      story: Array.from({ length: 8 }, (_, at) => ({ id: at, time: TIME, level: "info", text })),
      alerts: [{ text: `${id} is down: it is paused`, since: TIME }],
    });
    const after = (await page.getByRole("button", { name: `Resume ${id}` }).boundingBox())!;
    expect(after.y).toBe(before.y);
    expect(after.x + after.width).toBeCloseTo(before.x + before.width, 0);
  });

  it("says that a token is wrong", async () => {
    const other = await browser.newPage();
    await other.route(/\/dashboard\?/, (route) => route.fulfill({ status: 401, json: {} }));
    await other.goto(page.url());
    await other.getByText("The dashboard needs a token").waitFor();
    expect(await other.getByRole("status").innerText()).not.toContain("rejected");
    await other.getByLabel("Token").fill("wrong");
    await other.keyboard.press("Enter");
    await other.getByText("The gateway rejected this token.").waitFor();
    await other.close();
  });

  it("offers to undo each fault of a process", async () => {
    await show({ others: [{ id: "d1", state: "up", faults: ["paused", "cut off"] }] });
    const buttons = page.getByRole("region", { name: "Other processes" }).getByRole("button");
    expect(await buttons.allInnerTexts()).toEqual(["Kill", "Resume", "Reconnect"]);
  });

  it("shows a pending change and its unknown outcome beside the switch, until the recovery", async () => {
    await show({}, "bad");
    const settings = page.getByRole("region", { name: "Settings" });
    let release = (): void => {};
    held = new Promise<void>((resolve) => (release = resolve));
    await settings.getByRole("switch").click();
    await settings.getByText("Saving…").waitFor();
    release();
    expect(await settings.getByRole("alert").innerText()).toBe(
      'Turn off "features.acceptOrders". The change was not confirmed: timeout',
    );
    expect(await settings.innerText()).not.toContain("Saving…");
    await show({});
    expect(await page.getByRole("alert").count()).toBe(0);
  });

  it("shows the error of a drill in the row of its process", async () => {
    const row = page.getByRole("row", { name: /^s1/ });
    await row.getByRole("button", { name: "Pause s1" }).click();
    expect(await row.getByRole("alert").innerText()).toBe(
      "Pause s1. Nothing was changed: s1 is not running",
    );
  });

  it("keeps the focus on the main button while that is disabled", async () => {
    await show({});
    await page.getByRole("button", { name: /^Kill n2, which leads/ }).press("Enter");
    await show({ nodes: STATE.nodes.map((node) => ({ ...node, state: "down", replicas: {} })) });
    expect(await page.locator("button.main:focus").getAttribute("aria-disabled")).toBe("true");
    await page.keyboard.press("Enter");
    await show({});
    expect(kills).toBe(1);
    expect(await page.getByRole("region", { name: "Health" }).getByRole("alert").count()).toBe(0);
  });

  it("does not fade its text while the gateway is unreachable", async () => {
    isReachable = false;
    await page.getByText("The gateway is not responding").waitFor();
    const opacities = `[...document.querySelectorAll("main > *")].map((each) => getComputedStyle(each).opacity)`;
    expect(new Set(await page.evaluate<string[]>(opacities))).toEqual(new Set(["1"]));
  });

  it("says why the metrics cannot be opened", async () => {
    await show({});
    await page.route("**/metrics", (route) => route.abort());
    await page.getByRole("link", { name: "Metrics" }).click();
    expect(await page.locator("footer").getByRole("alert").innerText()).toBe(
      "The metrics cannot be read: the gateway did not respond.",
    );
  });
});
