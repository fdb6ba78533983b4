import type { RestorePoint } from "@quorate/cluster/nodes/internal";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { randomBytes, randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fetchAsAdmin, flagsFor, operate } from "@quorate/test-kit/operator";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type Cluster, startCluster } from "../src/cluster.ts";
import type { LiveStatus } from "@quorate/food-ordering/live/internal";
import { COMMAND, type TemporaryDirectory, temporaryDirectory } from "./child.ts";
import { ordersIn, statusOf } from "./gateway-calls.ts";

const TIMEOUT_MS = 600_000;
const SOON = { timeout: 120_000, interval: 200 };
const BUYERS = [0, 1, 2, 3, 4, 5];
const CENTS = 100_000_000;
const ITEM = { quantity: 2, priceCents: 450 };

/** The acknowledged writes of the load. */
interface Written {
  readonly orders: string[];
  readonly deliveries: string[];
  readonly carts: string[];
  readonly photos: [orderId: string, bytes: Buffer][];
}

async function send(url: string, method: string, body: object): Promise<boolean> {
  const isBytes = body instanceof Buffer;
  const response = await fetchAsAdmin(url, {
    method,
    headers: { "content-type": isBytes ? "image/png" : "application/json" },
    body: isBytes ? body : JSON.stringify(body),
  });
  await response.arrayBuffer();
  return response.ok;
}

async function read<T>(url: string): Promise<T> {
  const response = await fetchAsAdmin(url);
  expect(response.status, url).toBe(200);
  return (await response.json()) as T;
}

function orderOf(buyer: number, delivery: boolean): object {
  const items = [{ dish: "Soup", quantity: 1, priceCents: 100 + 2 ** buyer }];
  const names = { merchantId: `m${buyer}`, customerId: `c${buyer}`, district: `d${buyer}` };
  return { ...names, items, ...(delivery && { delivery }) };
}

async function buy(url: string, buyer: number, written: Written): Promise<void> {
  const id = randomUUID();
  if (await send(`${url}/purchases/${id}`, "PUT", orderOf(buyer, false))) written.orders.push(id);
}

/** Places an order for delivery, reviews it with a photo, and fills a cart. */
async function shop(url: string, written: Written): Promise<void> {
  const id = randomUUID();
  const order = `${url}/orders/${id}`;
  const shopper = { ...orderOf(0, true), merchantId: "shop", customerId: "shopper" };
  if (!(await send(order, "PUT", shopper))) return;
  written.deliveries.push(id);
  const photo = randomBytes(20_000);
  const isReviewed = await send(`${order}/review`, "PUT", { stars: 5, text: "hot" });
  if (isReviewed && (await send(`${order}/review/photo`, "PUT", photo))) {
    written.photos.push([id, photo]);
  }
  if (await send(`${url}/carts/${id}/items/Tea`, "PUT", ITEM)) written.carts.push(id);
}

function nothingWritten(): Written {
  return { orders: [], deliveries: [], carts: [], photos: [] };
}

/** Money only moves, and each merchant has been paid exactly for the orders that exist. */
async function expectMoneyToAddUp(url: string): Promise<void> {
  const supplies = await read<Record<string, number>>(`${url}/supplies`);
  for (const buyer of BUYERS) {
    const paid = supplies[`money/m${buyer}`] ?? 0;
    const sold = CENTS - supplies[`portions/m${buyer}/Soup`]!;
    expect(paid + supplies[`money/c${buyer}`]!).toBe(CENTS);
    expect(paid).toBe(sold * (100 + 2 ** buyer));
    expect(supplies[`couriers/d${buyer}`]).toBe(CENTS - sold);
  }
}

async function expectData(url: string, written: Written): Promise<void> {
  await vi.waitFor(() => expectMoneyToAddUp(url), SOON);
  for (const id of written.orders) await read(`${url}/orders/${id}`);
  for (const id of written.deliveries) {
    await vi.waitFor(() => read(`${url}/orders/${id}/delivery`), SOON);
  }
  for (const [id, bytes] of written.photos) {
    const photo = await fetch(`${url}/orders/${id}/review/photo`);
    expect(Buffer.from(await photo.arrayBuffer()).equals(bytes)).toBe(true);
  }
  for (const id of written.carts) {
    expect(await read(`${url}/carts/${id}`)).toMatchObject({ items: [{ dish: "Tea", ...ITEM }] });
  }
}

async function expectToWork(url: string): Promise<void> {
  const written = nothingWritten();
  await vi.waitFor(async () => {
    await Promise.all([shop(url, written), buy(url, 1, written)]);
    for (const each of Object.values(written)) expect(each).not.toEqual([]);
  }, SOON);
  await expectData(url, written);
  await vi.waitFor(async () => {
    const { orders } = await read<LiveStatus>(`${url}/live`);
    expect(orders).toBe(ordersIn(await statusOf(url)));
  }, SOON);
}

describe("the restore drill", { timeout: TIMEOUT_MS }, () => {
  const quorate = new BuiltCommand(COMMAND);
  let directory: TemporaryDirectory;
  let backups: string;

  beforeAll(async () => {
    directory = await temporaryDirectory();
    backups = join(directory.path, "backups");
  });

  afterAll(async () => {
    await quorate.killAll();
    await directory.remove();
  });

  const up = (name: string, ...flags: readonly string[]): Child => {
    const small = ["--no-workload", "--services", "1", "--dispatchers", "1"];
    return quorate.start(
      "up",
      "--port",
      "0",
      "--data",
      join(directory.path, name),
      ...small,
      ...flags,
    );
  };
  const acceptOrders = (url: string, value: boolean): Promise<boolean> =>
    send(`${url}/config`, "PATCH", { name: "features.acceptOrders", value: String(value) });

  /** Returns the time of a restore point that holds everything written before the call. */
  async function nextRestorePoint(): Promise<string> {
    const nowMs = Date.now();
    return vi.waitFor(async () => {
      const { restorePoints } = JSON.parse(
        (await quorate.run("backup", "list", backups, "--json")).stdout,
      ) as { restorePoints: readonly { name: string; time: string; timeMs: number }[] };
      // The first one may have been cut before the call, and carts may lag in any of them.
      for (const { name, time } of restorePoints.filter(({ timeMs }) => timeMs > nowMs).slice(1)) {
        const { point } = JSON.parse(await readFile(join(backups, name), "utf8")) as {
          point: RestorePoint;
        };
        if (Object.values(point.sections).every(({ timeMs }) => timeMs > nowMs)) return time;
      }
      throw new Error("no restore point yet");
    }, SOON);
  }

  it("a backup that follows a busy cluster restores a working copy, at any of its times", async () => {
    const url = await up("original", "--queue").url();
    for (const buyer of BUYERS) {
      const names = [`money/c${buyer}`, `portions/m${buyer}/Soup`, `couriers/d${buyer}`];
      const supplies = Object.fromEntries(names.map((name) => [name, CENTS]));
      await vi.waitFor(
        async () => expect(await send(`${url}/supplies`, "PUT", supplies)).toBe(true),
        SOON,
      );
    }
    const follower = quorate.start("backup", "create", backups, "--follow", ...flagsFor(url));
    const written = nothingWritten();
    const load = new AbortController();
    const repeat = async (work: () => Promise<void>): Promise<void> => {
      while (!load.signal.aborted) await work();
    };
    const loading = Promise.all([
      ...BUYERS.map((buyer) => repeat(() => buy(url, buyer, written))),
      repeat(() => shop(url, written)),
    ]);
    const snapshot = async (photos: number): Promise<Written> => {
      await vi.waitFor(() => expect(written.photos.length).toBeGreaterThanOrEqual(photos), SOON);
      const { orders, deliveries, carts } = written;
      return {
        orders: [...orders],
        deliveries: [...deliveries],
        carts: [...carts],
        photos: [...written.photos],
      };
    };

    // The setting is changed twice, so that its revision shows that it was restored.
    expect([await acceptOrders(url, false), await acceptOrders(url, true)]).toEqual([true, true]);
    const early = await snapshot(3);
    const earlyTime = await nextRestorePoint();
    const lateId = randomUUID();
    await vi.waitFor(
      async () =>
        expect(await send(`${url}/orders/${lateId}`, "PUT", orderOf(0, false))).toBe(true),
      SOON,
    );
    const late = await snapshot(written.photos.length + 3);
    await nextRestorePoint();
    // The newest restore point is also from the middle of the load.
    follower.process.kill("SIGKILL");
    await follower.ended();
    load.abort();
    await loading;
    const config = await read<object>(`${url}/config`);
    expect(config).toMatchObject({ revision: 3 });
    expect(follower.stdout).toMatch(/Not included:\n.*locks/);
    expect((await quorate.run("backup", "verify", backups)).stdout).toMatch(/can be restored/);

    const newest = up("newest", "--restore", backups);
    const newestUrl = await newest.url();
    expect(newest.stdout).toMatch(
      /queue: restored[^]*files: restored[^]*carts: restored[^]*Not restored/,
    );
    expect(await read(`${newestUrl}/config`)).toEqual(config);
    await read(`${newestUrl}/orders/${lateId}`);
    await expectData(newestUrl, late);
    await expectToWork(newestUrl);
    await newest.interrupt();

    // This copy is restored through its gateway, while its services are running.
    await using earlier = await startEmpty(join(directory.path, "earlier"));
    operate(earlier);
    const restore = ["backup", "restore", backups, "--at", earlyTime, ...flagsFor(earlier.url)];
    const restored = await quorate.run(...restore);
    expect(restored.stderr).toBe("");
    expect(restored.stdout).toContain(`Restoring the backup of ${earlyTime}.`);
    expect(await read(`${earlier.url}/config`)).toEqual(config);
    await expectData(earlier.url, early);
    expect((await fetch(`${earlier.url}/orders/${lateId}`)).status).toBe(404);
    await expectToWork(earlier.url);
    expect((await quorate.run(...restore)).stderr).toMatch(/already has data in shard-1/);

    await expectToWork(url);
  });
});

function startEmpty(directory: string): Promise<Cluster> {
  return startCluster({ directory, port: 0, queue: true, services: 1, dispatchers: 1 });
}
