import { fetchAsAdmin, flagsFor } from "@quorate/test-kit/operator";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { ClusterStatus } from "../src/index.ts";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { COMMAND, type TemporaryDirectory, temporaryDirectory } from "./child.ts";
import { ordersIn, place, post, putOrder, statusOf } from "./gateway-calls.ts";
import type { LiveStatus } from "@quorate/food-ordering/live/internal";

const TIMEOUT_MS = 600_000;
const SHARDS = ["shard-1", "shard-2", "shard-3", "shard-4", "shard-5"];
/** Timeout for a state that the cluster reaches on its own, on a busy machine. */
const SOON = { timeout: 120_000, interval: 100 };

/** The tests share one cluster. Each leaves it healthy, with more orders in it. */
describe("a cluster of processes", { timeout: TIMEOUT_MS }, () => {
  const quorate = new BuiltCommand(COMMAND);
  let directory: TemporaryDirectory;
  let cluster: Child;
  let url: string;
  let at: readonly string[];

  beforeAll(async () => {
    directory = await temporaryDirectory();
    const options = ["--no-workload", "--shards", "5", "--services", "2"];
    cluster = quorate.start("up", "--port", "0", "--data", directory.path, ...options);
    url = await cluster.url();
    at = flagsFor(url);
  }, TIMEOUT_MS);

  afterAll(async () => {
    await cluster.interrupt();
    await quorate.killAll();
    await directory.remove();
  });

  it("shows each shard's leader and the distribution of orders in `quorate status`", async () => {
    const before = ordersIn(await statusOf(url));
    for (let placed = 0; placed < 20; placed++) await place(url);
    // On a busy machine a shard may just be electing another leader.
    const status = await vi.waitFor(async () => {
      const { stdout } = await quorate.run("status", ...at, "--json");
      const found = JSON.parse(stdout) as ClusterStatus;
      expect(found.shards.map(({ name, leader }) => [name, typeof leader])).toEqual(
        SHARDS.map((name) => [name, "string"]),
      );
      return found;
    }, SOON);
    const sum = (field: "shareOfRing" | "shareOfOrders"): number =>
      status.shards.reduce((total, shard) => total + shard[field], 0);
    expect(ordersIn(status)).toBe(before + 20);
    expect(sum("shareOfRing")).toBeCloseTo(1);
    expect(sum("shareOfOrders")).toBeCloseTo(1);
    const { stdout, stderr, process } = await quorate.run("status", ...at);
    expect([process.exitCode, stderr]).toEqual([0, ""]);
    for (const name of SHARDS) expect(stdout).toMatch(new RegExp(`${name} .*│ (n\\d|none) `));
    expect(stdout).toContain("ratio of the fullest shard to the mean");
  });

  it("shows the streamer's progress in `quorate status`, and reports it as silent while paused", async () => {
    const live = async (state: string): Promise<NonNullable<ClusterStatus["live"]>> =>
      vi.waitFor(async () => {
        const found = (await statusOf(url)).live;
        expect(found).toMatchObject({
          state,
          ordersBehind: 0,
          checkpoint: { id: expect.any(Number) },
        });
        return found!;
      }, SOON);
    await place(url);
    const before = await live("up");
    process.kill(before.pid!, "SIGSTOP");
    const silent = await live("silent");
    expect(silent.reason).toMatch(/^no heartbeat for \d+ s$/);
    const { stdout } = await quorate.run("status", ...at);
    expect(stdout).toMatch(/live +│ silent /);
    process.kill(before.pid!, "SIGCONT");
    const after = await live("up");
    expect(after).toMatchObject({ pid: before.pid, restarts: before.restarts });
  });

  it("applies `quorate config set` on every node", async () => {
    const set = (value: string): Promise<Child> =>
      quorate.run("config", "set", "features.acceptOrders", value, ...at, "--json");
    const revisions = async (): Promise<readonly unknown[]> =>
      (await statusOf(url)).nodes.map(({ report }) => report?.configRevision);
    expect(JSON.parse((await set("false")).stdout)).toMatchObject({
      features: { acceptOrders: false },
    });
    await vi.waitFor(async () => expect(await revisions()).toEqual([2, 2, 2]), SOON);
    await vi.waitFor(async () => expect((await post(url)).status).toBe(503), SOON);
    const wrong = await quorate.run("config", "set", "features.teleport", "true", ...at);
    expect(wrong.process.exitCode).toBe(2);
    expect(wrong.stderr).toContain("the settings are features.acceptOrders");
    await set("true");
    await vi.waitFor(async () => expect((await post(url)).status).toBe(201), SOON);
  });

  it("shows new orders in `quorate live`, also after the streamer was killed", async () => {
    /** Resolves when every stored order has been counted. */
    const allCounted = (): Promise<LiveStatus> =>
      vi.waitFor(async () => {
        const orders = ordersIn(await statusOf(url));
        const found = (await (await fetch(`${url}/live`)).json()) as LiveStatus;
        expect(found).toMatchObject({ orders, process: { state: "up" } });
        return found;
      }, SOON);
    const inDistrict = ({ districts }: LiveStatus, of: string): unknown =>
      districts.find(({ district }) => district === of);
    const couriers = ({ courierDelays }: LiveStatus): number =>
      courierDelays.reduce((sum, delay) => sum + delay.couriers, 0);

    const { district, totalCents } = await place(url);
    const before = await allCounted();
    process.kill(before.process.pid!, "SIGKILL");
    await putOrder(url, "counted", true);
    const after = await vi.waitFor(async () => {
      const found = await allCounted();
      expect(found.process.restarts).toBe(before.process.restarts + 1);
      return found;
    }, SOON);
    expect(after.orders).toBe(before.orders + 1);
    expect(after.checkpoint).toBeGreaterThan(before.checkpoint);
    const { orders, revenueCents } = inDistrict(before, district) as LiveStatus;
    expect(inDistrict(after, district)).toMatchObject({
      orders: orders + 1,
      revenueCents: revenueCents + totalCents,
    });
    const delayed = await vi.waitFor(async () => {
      const found = await allCounted();
      expect(couriers(found)).toBe(couriers(before) + 1);
      return found;
    }, SOON);
    const [delay] = delayed.courierDelays;
    expect(delay).toMatchObject({ district, meanMs: expect.any(Number) });
    expect(delay!.meanMs).toBeGreaterThan(0);

    const shown = await quorate.run("live", "--once", ...at);
    expect([shown.process.exitCode, shown.stderr]).toEqual([0, ""]);
    expect(shown.stdout).toMatch(new RegExp(`${district} .*│ ${orders + 1} `));
    expect(shown.stdout).toContain(`${after.orders} orders, `);
    const object = await quorate.run("live", "--once", "--json", ...at);
    expect(JSON.parse(object.stdout)).toMatchObject({ orders: after.orders });
    // It runs until Ctrl-C, and prints one line per update without a terminal.
    const watching = quorate.start("live", "--json", ...at);
    await vi.waitFor(() => expect(watching.stdout.split("\n").length).toBeGreaterThan(2), SOON);
    expect(await watching.interrupt()).toBe(0);
    const [line] = watching.stdout.split("\n");
    expect(JSON.parse(line!)).toMatchObject({ orders: after.orders, late: 0 });
  });

  it("assigns couriers under a lock that `quorate locks` lists, and fails over to another dispatcher", async () => {
    const before = await vi.waitFor(async () => {
      const { stdout } = await quorate.run("locks", ...at, "--json");
      const { locks } = JSON.parse(stdout);
      expect(locks).toMatchObject([{ name: "dispatch", holders: [{}], waiting: 1 }]);
      return locks[0]!;
    }, SOON);
    const { stdout } = await quorate.run("locks", ...at);
    expect(stdout).toMatch(new RegExp(`dispatch .*${before.holders[0]!.holder}`));
    await putOrder(url, "delivered", true);
    const delivery = await vi.waitFor(async () => {
      const answer = await fetch(`${url}/orders/delivered/delivery`);
      expect(answer.status).toBe(200);
      return answer.json();
    }, SOON);
    expect(delivery).toMatchObject({ token: before.holders[0]!.token });
    expect((await fetch(`${url}/orders/nothing/delivery`)).status).toBe(404);
  });

  it.each(["SIGKILL", "SIGTERM"] as const)(
    "restarts a service after %s and sends it requests again, without failing any PUT",
    async (signal) => {
      const before = (await statusOf(url)).services[0]!;
      process.kill(before.pid!, signal);
      const servers = new Set<string | null>();
      // Sends PUTs continuously until the restarted service has responded.
      const isBack = async (): Promise<boolean> => {
        const { pid, state } = (await statusOf(url)).services[0]!;
        return pid !== before.pid && state === "healthy" && servers.has("s1");
      };
      for (let count = 0; count % 20 !== 0 || !(await isBack()); count++) {
        if (count % 20 === 0) servers.clear();
        const answer = await putOrder(url, `put-${signal}-${count}`);
        expect(answer.status).toBe(201);
        servers.add(answer.headers.get("quorate-served-by"));
        await answer.arrayBuffer();
      }
      const after = (await statusOf(url)).services[0]!;
      // The service has registered its new port.
      expect(after.port).not.toBe(before.port);
      expect(after.restarts).toBe(before.restarts + 1);
    },
  );

  it("updates and reads a cart with one of three nodes up, and orders it once the others are back", async () => {
    const headers = { "content-type": "application/json" };
    const put = async (dish: string): Promise<unknown> => {
      const body = JSON.stringify({ quantity: 1, priceCents: 900 });
      const path = `${url}/carts/ada/items/${dish}`;
      return (await fetch(path, { method: "PUT", headers, body })).json();
    };
    await put("Tea");
    const { nodes } = await statusOf(url);
    const others = nodes.slice(0, 2).map(({ pid }) => pid!);
    for (const pid of others) process.kill(pid, "SIGSTOP");
    try {
      const items = [{ dish: "Tea" }, { dish: "Soup" }];
      // Requests that a paused node had started may have to time out first.
      await vi.waitFor(async () => expect(await put("Soup")).toMatchObject({ items }), SOON);
      expect(await (await fetch(`${url}/carts/ada`)).json()).toMatchObject({ items });
    } finally {
      for (const pid of others) process.kill(pid, "SIGCONT");
    }
    const order = async (): Promise<unknown> => {
      const body = JSON.stringify({ merchantId: "ramen-ya", district: "Altona" });
      const own = { ...headers, "idempotency-key": "ada-1" };
      const answer = await fetch(`${url}/carts/ada/order`, { method: "POST", headers: own, body });
      return answer.json();
    };
    await vi.waitFor(async () => expect(await order()).toMatchObject({ totalCents: 1_800 }), SOON);
    expect(await (await fetch(`${url}/carts/ada`)).json()).toMatchObject({ items: [] });
  });

  it("responds 503 without a quorum, and resumes when the nodes are back", async () => {
    const healthz = async (): Promise<number> => (await fetch(`${url}/healthz`)).status;
    const { nodes } = await statusOf(url);
    const followers = nodes.slice(1).map(({ pid }) => pid!);
    // Pause them first, because a killed node could be back before its absence is detected.
    for (const pid of followers) process.kill(pid, "SIGSTOP");
    // A leader steps down when it loses contact with a majority.
    await vi.waitFor(async () => expect(await healthz()).toBe(503), SOON);
    for (const pid of followers) process.kill(pid, "SIGKILL");
    await vi.waitFor(async () => expect(await healthz()).toBe(200), SOON);
    await place(url);
    // One of the two may still be starting, and only nodes that respond have counters.
    const metrics = async (): Promise<string> => (await fetchAsAdmin(`${url}/metrics`)).text();
    for (const sample of [
      /log_committed_total\{node="n1",shard="shard-3"\} \d+/,
      /restarts_total\{node="n\d"\} 1/,
    ]) {
      await vi.waitFor(async () => expect(await metrics()).toMatch(sample), SOON);
    }
  });
});
