import { createProblemServer, dashboardFiles } from "@quorate/cluster/administration";
import { KvError } from "@quorate/kv";
import { CHROMIUM, complaintsOf, launch, WHERE_CHROMIUM } from "@quorate/test-kit/browser";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { liveRoutes } from "../src/gateway/report-routes.ts";
import type { LiveStatus } from "../src/live/report.ts";
import { DASHBOARD } from "../src/dashboard.ts";

const HTML = "text/html,application/xhtml+xml,*/*;q=0.8";
const NO_LATE = { orders: 0, revenueCents: 0 };
const NASTY = "<b>Altona</b>";

function counted(process: Partial<LiveStatus["process"]>): LiveStatus {
  const nowMs = Date.now();
  const start = new Date(Math.floor(nowMs / 60_000) * 60_000).toISOString();
  const checkpoint = { id: 1_041, at: new Date(nowMs).toISOString() };
  return {
    checkpoint: 1_041,
    orders: 1_234,
    revenueCents: 5_678_905,
    late: 2,
    districts: [{ district: NASTY, orders: 1_234, revenueCents: 5_678_905, late: NO_LATE }],
    minutes: [{ start, district: NASTY, orders: 77, revenueCents: 12_345 }],
    topDishes: [{ dish: "Ramen & Co", quantity: 5_001 }],
    courierDelays: [{ start, district: NASTY, couriers: 2, meanMs: 1_250, maxMs: 2_000 }],
    process: { state: "up", restarts: 1, checkpoint, ...process },
  };
}

describe("the page of the live counts", () => {
  const server = { current: createProblemServer(), url: "" };
  let live: (minutes: number) => LiveStatus | undefined;

  beforeEach(async () => {
    live = () => counted({});
    const made = createProblemServer();
    liveRoutes(made, async (minutes) => live(minutes));
    const files = await dashboardFiles({ title: "", directory: DASHBOARD, module: "live.js" });
    for (const [path, { headers, body }] of files) {
      made.get(path, (_, reply) => reply.headers(headers).send(body));
    }
    server.current = made;
    server.url = await made.listen({ host: "127.0.0.1", port: 0 });
  });

  afterEach(() => server.current.close());

  it("is served to clients that accept HTML, and others get JSON", async () => {
    const ask = (accept: string) => server.current.inject({ url: "/live", headers: { accept } });
    const page = await ask(HTML);
    expect(page.headers).toMatchObject({
      "content-type": "text/html; charset=utf-8",
      vary: "accept",
    });
    expect(page.body).toContain("<title>Orders, live</title>");
    for (const accept of ["*/*", "application/json", ""]) {
      expect((await ask(accept)).json()).toMatchObject({ orders: 1_234 });
    }
  });

  it("returns the requested minutes, or an error if counts are disabled", async () => {
    const ask = (query: string) => server.current.inject(`/live${query}`);
    live = () => undefined;
    expect((await ask("")).statusCode).toBe(503);
    expect((await ask("")).json()).toMatchObject({ detail: expect.stringContaining("--no-live") });
    const asked: number[] = [];
    live = (minutes) => {
      asked.push(minutes);
      return { orders: 7 } as LiveStatus;
    };
    for (const query of ["", "?minutes=1", "?minutes=9999"]) {
      expect((await ask(query)).json()).toEqual({ orders: 7 });
    }
    expect(asked).toEqual([15, 1, 1_440]);
    expect((await ask("?minutes=0")).statusCode).toBe(400);
    expect((await ask("?hours=1")).statusCode).toBe(400);
    live = () => {
      throw new KvError("unavailable", "no node answered in time");
    };
    expect((await ask("")).statusCode).toBe(503);
  });

  it("allows no external resources or inline scripts", async () => {
    const { headers, body } = await server.current.inject({
      url: "/live",
      headers: { accept: HTML },
    });
    expect(body).not.toMatch(/https?:\/\//);
    const policy = String(headers["content-security-policy"]);
    expect(policy).toMatch(
      /^default-src 'none'; script-src 'self' 'sha256-[^ ]+'; style-src 'self';/,
    );
    expect(policy).not.toContain("unsafe");
  });

  describe.skipIf(!CHROMIUM)(`a reader ${WHERE_CHROMIUM}`, () => {
    let browser: Browser;
    let page: Page;

    beforeAll(async () => {
      browser = await launch();
    });

    afterAll(() => browser.close());

    beforeEach(async () => {
      page = await browser.newPage();
    });

    afterEach(() => page.close());

    it("shows orders and revenue by district and minute, dishes and couriers; names are text", async () => {
      const complaints = complaintsOf(page);
      await page.goto(`${server.url}/live`);
      await page.getByText("The counts are up to date").waitFor();
      const text = await page.locator("main").innerText();
      const counts = [
        "1,234 orders, 56,789.05 in total",
        "too late for their minute",
        "77 · 123.45",
        "5,001",
      ];
      for (const shown of [...counts, "1.25 s", "2.00 s", NASTY, "Ramen & Co"]) {
        expect(text).toContain(shown);
      }
      expect(complaints).toEqual([]);
    });

    it.each([
      [{ state: "down", reason: "its process ended by SIGKILL" }, /is down.*its process ended/s],
      [
        { state: "silent", reason: "it has said nothing for 7 s" },
        /is not responding.*it has said/s,
      ],
      [{ checkpoint: { id: 1, at: "2026-11-01T10:00:00.000Z" } }, /stale.*was at 10:00:00 UTC/s],
    ] as const)("reports counts that are not current: %j", async (process, why) => {
      live = () => counted(process);
      await page.goto(`${server.url}/live`);
      await page
        .getByRole("status")
        .getByText(/The count/)
        .first()
        .waitFor();
      expect(await page.getByRole("status").innerText()).toMatch(why);
      expect(await page.locator("main").innerText()).toContain("56,789.05");
    });

    it("reports disabled counts and an unreachable gateway", async () => {
      live = () => undefined;
      await page.goto(`${server.url}/live`);
      await page.getByText("live counts are disabled: the cluster runs with --no-live").waitFor();
      await server.current.close();
      await page.getByText("The request failed or timed out.").waitFor();
      expect(await page.getByRole("status").innerText()).toContain("cannot be read");
    });
  });
});
