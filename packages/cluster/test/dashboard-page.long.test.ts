import { CHROMIUM, launch } from "@quorate/test-kit/browser";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { dashboardFiles } from "../src/dashboard.ts";
import type { PageState } from "../src/gateway/administration/page-state.ts";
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

  beforeAll(async () => {
    server.get<{ Querystring: { readonly event: string } }>("/dashboard", ({ query }) =>
      query.event === "0" ? STATE : { ...STATE, events: [], traffic: [] },
    );
    server.patch("/config", (_, reply) => sendProblem(reply, 504, "timeout"));
    for (const [path, { headers, body }] of await dashboardFiles()) {
      server.get(path, (_, reply) => reply.headers(headers).send(body));
    }
    browser = await launch();
    page = await browser.newPage();
    await page.goto(await server.listen({ host: "127.0.0.1", port: 0 }));
    await page.getByText("All is well").waitFor();
  }, 60_000);

  afterAll(async () => {
    await browser.close();
    await server.close();
  });

  it.each([390, 800, 1_241, 1_280, 1_360, 1_440])(
    "keeps every button inside its card at %i px",
    async (width) => {
      await page.setViewportSize({ width, height: 800 });
      expect(await page.evaluate(OVERFLOWING_BUTTONS)).toEqual([]);
    },
  );

  it("does not claim that nothing changed after a timeout", async () => {
    await page.getByRole("switch").click();
    expect(await page.getByRole("alert").innerText()).toBe("The change was not confirmed: timeout");
  });
});
