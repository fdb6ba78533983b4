import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { dashboardFiles, type PageState } from "@quorate/cluster/administration";
import fastify, { type FastifyInstance } from "fastify";
import { CHROMIUM, complaintsOf, launch, WHERE_CHROMIUM } from "@quorate/test-kit/browser";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import type { LiveStatus } from "@quorate/food-ordering/live/internal";
import { BuiltCommand } from "@quorate/test-kit/built-command";
import { COMMAND, temporaryDirectory } from "./child.ts";
import { DASHBOARD } from "@quorate/food-ordering/gateway/internal";

const NASTY = `<img src=x onerror="document.title='pressed'">`;
const SOON = { timeout: 60_000 };
const NOW = Date.now();
const TIME = new Date(NOW).toISOString();
const LATENCY = { queueMs: 0.02, processingMs: 3, transmissionMs: 0.3, meanMs: 3.3, p99Ms: 20 };

/** Hostile text, used in every field that a user or a process controls. */
const STATE: PageState & { live: LiveStatus } = {
  time: TIME,
  health: { level: "good", headline: "All is well", explanation: NASTY },
  story: [],
  nodes: ["n1", "n2", "n3"].map((id) => ({
    id,
    state: id === "n3" ? NASTY : "up",
    restarts: 0,
    replicas: { "shard-1": { role: id === "n2" ? "leader" : "follower", behind: 0 } },
  })),
  shards: [{ name: "shard-1", term: 7 }],
  services: [
    {
      id: "s1",
      state: "healthy",
      picks: 1_234,
      failures: 0,
      retries: 5,
      restarts: 0,
      latency: LATENCY,
    },
  ],
  others: [{ id: "d1", state: "up" }],
  locks: [{ name: NASTY, holders: [{ holder: NASTY, token: "41" }], waiting: 1 }],
  live: {
    checkpoint: 1,
    orders: 77,
    revenueCents: 12_345,
    late: 0,
    minutes: [0, 60_000].map((agoMs) => ({
      start: new Date(NOW - (NOW % 60_000) - agoMs).toISOString(),
      district: NASTY,
      orders: 1_246,
      revenueCents: 11_207_860,
    })),
    courierDelays: [],
    districts: [
      { district: NASTY, orders: 77, revenueCents: 12_345, late: { orders: 0, revenueCents: 0 } },
    ],
    topDishes: [{ dish: NASTY, quantity: 5 }],
    process: { state: "up", restarts: 0 },
  },
  config: { revision: 1, features: { acceptOrders: true } },
  alerts: [{ text: NASTY, since: TIME }],
  events: [{ id: 1, time: TIME, level: "warning", text: NASTY }],
  traffic: Array.from({ length: 300 }, (_, at) => ({
    at: NOW / 1_000 - 300 + at,
    answered: 100,
    failed: 0,
    latency: { p50Ms: 3, p99Ms: 20, maxMs: 30 },
    parts: LATENCY,
  })),
  isDemo: true,
};

describe.skipIf(!CHROMIUM)(`the dashboard, ${WHERE_CHROMIUM}`, () => {
  let browser: Browser;
  let page: Page;

  beforeAll(async () => {
    browser = await launch();
  });

  afterAll(() => browser.close());

  afterEach(() => page.close());

  describe("with a fixed state", () => {
    let server: FastifyInstance;
    let url: string;
    let pressed: string[];
    /** The token that changing a setting requires. */
    let needed: string | undefined;

    beforeEach(async () => {
      pressed = [];
      needed = undefined;
      server = fastify();
      // Data that the page already has is not sent again.
      server.get<{ Querystring: { readonly event: string } }>(
        "/dashboard",
        ({ query: { event } }) => (event === "0" ? STATE : { ...STATE, events: [], traffic: [] }),
      );
      server.post("/processes/:id/:drill", (request, reply) => {
        pressed.push(request.url);
        return reply.code(204).send();
      });
      server.patch("/config", ({ body, headers: { authorization } }, reply) => {
        if (needed !== undefined && authorization !== `Bearer ${needed}`) {
          return reply.code(401).send({ detail: "this takes a token for admin" });
        }
        pressed.push(JSON.stringify(body));
        return reply.send({});
      });
      const files = await dashboardFiles({
        title: NASTY,
        directory: DASHBOARD,
        module: "dashboard.js",
      });
      for (const [path, { headers, body }] of files) {
        server.get(path, (_, reply) => reply.headers(headers).send(body));
      }
      url = await server.listen({ host: "127.0.0.1", port: 0 });
    });

    afterEach(() => server.close());

    it.each([
      ["at a desk", 1_440, "light"],
      ["at a desk", 1_440, "dark"],
      ["on a phone", 375, "light"],
      ["on a phone", 390, "dark"],
    ] as const)(
      "fits %s (%i px, %s), and renders user input as text",
      async (_, width, colorScheme) => {
        page = await browser.newPage({ viewport: { width, height: 844 }, colorScheme });
        const complaints = complaintsOf(page);
        await page.goto(url);
        await page.getByText("All is well").waitFor();
        await page.locator("canvas").nth(2).waitFor();
        expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(width);
        const overflowing = `[...document.querySelectorAll("td.number")].filter((cell) => cell.scrollWidth > cell.clientWidth).length`;
        expect(await page.evaluate(overflowing)).toBe(0);
        expect(await page.title()).toBe(NASTY);
        expect(await page.locator("img").count()).toBe(0);
        // Health, a node, a lock and its holder, a district, a dish, an alert, an event.
        expect(await page.getByText(NASTY).count()).toBe(8);
        expect(complaints).toEqual([]);
      },
    );

    it("works with the keyboard alone, and labels each button for screen readers", async () => {
      page = await browser.newPage();
      await page.goto(url);
      const leader = page.getByRole("button", { name: "Kill n2, which leads 1 shard" });
      await leader.waitFor();
      await page.getByRole("button", { name: "Pause n1", exact: true }).focus();
      await page.keyboard.press("Enter");
      // Concurrent requests use separate connections, and may arrive in any order.
      await vi.waitFor(() => expect(pressed).toHaveLength(1), SOON);
      await page.keyboard.press("Tab");
      await page.keyboard.press("Space");
      await vi.waitFor(() => expect(pressed).toHaveLength(2), SOON);
      await page.getByRole("switch", { name: "Take new orders", checked: true }).focus();
      await page.keyboard.press("Space");
      const expected = [
        "/processes/n1/pause",
        "/processes/n1/cut-off",
        JSON.stringify({ name: "features.acceptOrders", value: "false" }),
      ];
      await vi.waitFor(() => expect(pressed).toEqual(expected), SOON);
      expect(await page.getByRole("status").innerText()).toContain("All is well");
      expect(await page.getByRole("table").count()).toBeGreaterThan(3);
    });

    it("shows why a change was rejected, and accepts a token for the next one", async () => {
      needed = "t0ken";
      page = await browser.newPage();
      await page.goto(url);
      const setting = page.getByRole("switch", { name: "Take new orders" });
      await setting.click();
      await page.getByText("Nothing was changed: this takes a token for admin").waitFor();
      expect(pressed).toEqual([]);
      await page.getByLabel("Token").fill(needed);
      await setting.click();
      await vi.waitFor(() => expect(pressed).toHaveLength(1), SOON);
      await page.getByRole("alert").waitFor({ state: "detached" });
    });

    it("says that live counts are off", async () => {
      page = await browser.newPage();
      const json = { ...STATE, live: undefined, isLiveOff: true };
      await page.route(/\/dashboard\?/, (route) => route.fulfill({ json }));
      await page.goto(url);
      const panel = page.getByRole("region", { name: "Orders" });
      expect(await panel.innerText()).toContain("Live counts are off");
    });

    it("shows since when the gateway has been unreachable", async () => {
      page = await browser.newPage();
      await page.goto(url);
      await page.getByText("All is well").waitFor();
      await server.close();
      await page.getByText("The gateway is not responding").waitFor();
      expect(await page.title()).toBe(`The gateway is not responding – ${NASTY}`);
      const of = `The data shown is from ${TIME.slice(11, 19)} UTC.`;
      expect(await page.getByRole("status").innerText()).toContain(of);
    });
  });

  it("shows the new leader, and that no order is lost, after its button kills the leader", async () => {
    const quorate = new BuiltCommand(COMMAND);
    const directory = await temporaryDirectory();
    try {
      const cluster = quorate.start("up", "--port", "0", "--rate", "20", "--data", directory.path);
      page = await browser.newPage();
      page.setDefaultTimeout(60_000);
      const sent: string[] = [];
      page.on("request", (each) => void sent.push(each.url(), each.headers()["referer"] ?? ""));
      await cluster.url();
      await page.goto(/See it in a browser: (\S+)/.exec(cluster.stdout)![1]!);
      const button = page.getByRole("button", { name: /^Kill n\d, which leads/ });
      // The click waits until all nodes are up, and by then the button may name another leader.
      const [kill] = await Promise.all([page.waitForRequest(/\/kill$/), button.click()]);
      const [, leader] = /\/processes\/(n\d)\/kill$/.exec(kill.url())!;
      const health = page.getByRole("region", { name: "Health" });
      for (const words of [
        new RegExp(`${leader} was killed; it led shard-`),
        /n\d leads shard-\d after \d\.\d s/,
        new RegExp(`${leader} is back after`),
        /none of the \d+ orders acknowledged around the failure is missing/,
        "All is well again",
      ]) {
        await health.getByText(words).first().waitFor();
      }
      expect(await health.innerText()).toMatch(/n\d( and n\d)? took over from n\d after/);
      const token = (await readFile(join(directory.path, "admin-token"), "utf8")).trim();
      expect([page.url(), ...sent, cluster.stdout, cluster.stderr].join()).not.toContain(token);
      await page.reload();
      await page.getByRole("link", { name: "Metrics" }).click();
      await page.getByText("quorate_has_majority").waitFor();

      // Another tab has no token.
      await page.close();
      page = await browser.newPage();
      await page.goto(await cluster.url());
      await page.getByText("The dashboard needs a token").waitFor();
      await page.getByLabel("Token").fill(token);
      await page.keyboard.press("Enter");
      await page.getByRole("button", { name: /^Kill n\d, which leads/ }).waitFor();
      expect(await cluster.interrupt()).toBe(0);
    } finally {
      await quorate.killAll();
      await directory.remove();
    }
  }, 300_000);
});
