import { ALL_KEYS, put, range, remove, utf8, version, withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import {
  createShardAdmin,
  createShardedKv,
  hashed,
  hashedSplits,
  inNamespace,
} from "../src/index.ts";
import { ALL_RECORDS, encodeRecord, recordKey } from "../src/records.ts";
import { replaced } from "./replaced.ts";

const ORDERS = 20;
const KILOBYTE = "x".repeat(1_000);
const never = () => new Promise<never>(() => {});

let g1;
let g2;
let admin;
let db;

async function startStore(quotaBytes?: number) {
  const store = await startLocalKv({ quotaBytes });
  onTestFinished(async () => store[Symbol.asyncDispose]());
  return store.client();
}

/** Starts two stores, with all orders in g1. */
async function setUp(quotas: { g1?: number; g2?: number } = {}) {
  g1 = await startStore(quotas.g1);
  g2 = await startStore(quotas.g2);
  admin = createShardAdmin({ groups: { g1, g2 } });
  db = createShardedKv({ groups: { g1, g2 } });
  await admin.initialize("g1");
  await Promise.all(Array.from({ length: ORDERS }, (_, at) => db.put(`order/${at}`, KILOBYTE)));
}

const countOrders = async (kv) => (await kv.range(withPrefix("order/"), { countOnly: true })).count;
const orderCounts = async () => [await countOrders(g1), await countOrders(g2)];

/** Moves the orders to g2, and calls `action` just before g1 records `state`. */
function moveWithPause(state: string, action: () => Promise<unknown>) {
  const transaction = async (request) => {
    if (request.success.some(({ value }) => String(value).includes(`"${state}"`))) await action();
    return g1.transaction(request);
  };
  const groups = { g1: replaced(g1, { transaction }), g2 };
  return createShardAdmin({ groups }).move("order/", { to: "g2" });
}

/** Resolves once a mover has crashed with the orders frozen. */
function crashWhileFrozen(): Promise<void> {
  return new Promise((resolve) => {
    void moveWithPause("moved", () => {
      resolve();
      return never();
    });
  });
}

/** Deletes the import, as the `tidy` of earlier versions does if it does not know the source. */
async function dropImport() {
  await g2.delete(ALL_RECORDS);
  await g2.delete(withPrefix("order/"));
}

describe("interrupted and concurrent operations", () => {
  beforeEach(() => setUp());

  it("a client aborts a move that crashed while its range was frozen", async () => {
    await crashWhileFrozen();
    let nowMs = 0;
    const clock = { now: () => (nowMs += 500), setTimer: systemClock.setTimer.bind(systemClock) };
    const client = createShardedKv({ groups: { g1, g2 }, timeoutMs: 600_000 }, { clock });
    expect(await client.get("order/1")).toHaveLength(KILOBYTE.length);
  });

  it("ranges lists a frozen range, and drain moves it", async () => {
    await crashWhileFrozen();
    expect(await admin.ranges()).toMatchObject([{ group: "g1", keys: ORDERS }]);
    await admin.drain("g1");
    await createShardAdmin({ groups: { g2 } }).tidy();
    expect(await orderCounts()).toEqual([0, ORDERS]);
  });

  it("drain aborts a move to the drained group", async () => {
    const outcome = await moveWithPause("frozen", () => admin.drain("g2"));
    expect(outcome).toEqual({ kind: "given-up" });
    expect(await orderCounts()).toEqual([ORDERS, 0]);
  });

  it("tidy keeps and reports a copy whose source it does not know", async () => {
    let result;
    const outcome = await moveWithPause("frozen", async () => {
      result = await createShardAdmin({ groups: { g2 } }).tidy({ abortMoves: true });
    });
    expect(result.kept).toMatchObject([{ group: "g2" }]);
    expect(outcome.kind).toBe("moved");
    expect(await orderCounts()).toEqual([0, ORDERS]);
  });

  it("tidy with abortMoves aborts an undecided move", async () => {
    const outcome = await moveWithPause("frozen", () => admin.tidy({ abortMoves: true }));
    expect(outcome).toEqual({ kind: "given-up" });
  });

  it("tidy cleans the reachable stores before it reports an unreachable one", async () => {
    await crashWhileFrozen();
    const g0 = replaced(g2, { read: () => Promise.reject(new Error("unreachable")) });
    const tidying = createShardAdmin({ groups: { g0, g1, g2 } }).tidy({ abortMoves: true });
    await expect(tidying).rejects.toThrow("unreachable");
    expect(await orderCounts()).toEqual([ORDERS, 0]);
  });

  it("a move is aborted if its copy disappears before the range is frozen", async () => {
    expect(await moveWithPause("frozen", dropImport)).toEqual({ kind: "given-up" });
    expect(utf8(await db.get("order/7"))).toBe(KILOBYTE);
  });

  it("the source keeps its keys if the copy disappears at the decision", async () => {
    await expect(moveWithPause("moved", dropImport)).rejects.toThrow("its keys remain in g1");
    expect((await admin.tidy({ abortMoves: true })).kept).toMatchObject([{ group: "g1" }]);
    expect(await orderCounts()).toEqual([ORDERS, 0]);
  });

  it("adopt leaves a range that moves in concurrently", async () => {
    let moving;
    const read = async (request) => {
      const result = await g2.read(request);
      await (moving ??= admin.move("order/", { to: "g2" }));
      return result;
    };
    const adopter = createShardAdmin({ groups: { g1, g2: replaced(g2, { read }) } });
    expect(await adopter.adopt("g2")).toBe(0);
    expect(await orderCounts()).toEqual([0, ORDERS]);
  });

  it("a move never covers keys that were not adopted", async () => {
    await g2.put("order/stray", "soup");
    await expect(admin.move("order/", { to: "g2" })).rejects.toThrow("adopt g2 first");
    await admin.tidy({ abortMoves: true });
    expect(await orderCounts()).toEqual([ORDERS, 1]);
  });

  it("only one of two concurrent initializations with different groups succeeds", async () => {
    const other = createShardAdmin({ groups: { g1: await startStore(), g2: await startStore() } });
    const results = await Promise.allSettled([other.initialize("g1"), other.initialize("g2")]);
    expect(results.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
    expect(await other.ranges()).toHaveLength(1);
  });

  it("a leased key is neither moved nor adopted, so it still expires", async () => {
    const lease = await g1.grantLease({ ttlSeconds: 600 });
    await g1.put("lock", "held", { lease: lease.id });
    await expect(admin.move("lock", { to: "g2" })).rejects.toThrow('"lock" has a lease');
    await lease.revoke();
    expect(await db.get("lock")).toBeUndefined();
    await g2.put("session", "open", { lease: (await g2.grantLease({ ttlSeconds: 600 })).id });
    await expect(admin.adopt("g2")).rejects.toThrow("it has a lease");
    expect(await orderCounts()).toEqual([ORDERS, 0]);
  });

  it("a call ends at its timeout even if no store responds", async () => {
    const clock = new VirtualClock();
    const groups = { g1: replaced(g1, { range: never }) };
    const client = createShardedKv({ groups, timeoutMs: 2_000 }, { clock });
    const results = Promise.allSettled([client.get("a"), client.put("a", "1")]);
    await clock.advance(2_000);
    expect(await results).toMatchObject([
      { reason: { code: "unavailable" } },
      { value: { kind: "rejected", reason: "unavailable" } },
    ]);
  });
});

describe("a full store", () => {
  it("splits its ranges and gives them away", async () => {
    await setUp({ g1: 30_000 });
    while ((await db.put("z", "x")).kind === "committed");
    expect(await admin.split("order/")).toBe(true);
    await admin.drain("g1");
    expect(await orderCounts()).toEqual([0, ORDERS]);
  });

  it("is writable again after a move has failed to fit into it", async () => {
    await setUp({ g2: 10_000 });
    await expect(admin.move("order/", { to: "g2" })).rejects.toMatchObject({ code: "no-space" });
    expect(await admin.tidy()).toEqual({ kept: [] });
    expect(await g2.put("other", KILOBYTE)).toMatchObject({ kind: "committed" });
    expect(await orderCounts()).toEqual([ORDERS, 0]);
  });

  it("is skipped by a drain that has another target", async () => {
    await setUp({ g2: 10_000 });
    const g3 = await startStore();
    await createShardAdmin({ groups: { g1, g2, g3 } }).drain("g1");
    expect(await countOrders(g3)).toBe(ORDERS);
  });
});

describe("the ownership records", () => {
  beforeEach(() => setUp());

  it("cannot be read, compared or deleted through a range", async () => {
    const nested = {
      kind: "transaction",
      compares: [],
      success: [remove(ALL_RECORDS)],
      failure: [],
    };
    const { result } = await db.transaction({
      compares: [version({ key: "\0", rangeEnd: "a" }, "=", 0)],
      success: [range(ALL_KEYS), nested],
      failure: [],
    });
    expect(result.results).toMatchObject([{ count: ORDERS }, { results: [{ deleted: 0 }] }]);
    for await (const entry of db.scan(ALL_RECORDS)) expect.fail(utf8(entry.key));
    expect(await db.delete(ALL_KEYS)).toMatchObject({ result: { deleted: ORDERS } });
    expect(await admin.ranges()).toMatchObject([{ group: "g1", keys: 0 }]);
  });

  it("cannot be named as a key or a split point", async () => {
    const disguised = { ...put("\0created", "x"), rangeEnd: "z" };
    for (const call of [
      () => db.get("\0created"),
      () => db.put(recordKey(""), "x"),
      () => db.delete("\0created"),
      () => db.transaction({ compares: [], success: [disguised], failure: [] }),
      () => admin.split(Uint8Array.of(0)),
    ]) {
      await expect(call()).rejects.toThrow("must not be empty or start with a zero byte");
    }
  });

  it("stay in place when a range that an earlier version split at a zero byte moves", async () => {
    for (const extent of [
      { start: "", end: "\0" },
      { start: "\0", end: "" },
    ]) {
      const record = encodeRecord({
        ...extent,
        group: "g1",
        state: "serving",
        id: `at ${extent.start}`,
      });
      await g1.put(recordKey(extent.start), record);
    }
    expect(await admin.move("", { to: "g2" })).toMatchObject({ keys: 0 });
    expect(await admin.move("order/", { to: "g2" })).toMatchObject({ keys: ORDERS });
    expect(await orderCounts()).toEqual([0, ORDERS]);
  });

  it("are validated when they are read", async () => {
    await g2.put(recordKey(""), '{"state":"dropped"}');
    await expect(admin.tidy()).rejects.toMatchObject({ code: "corrupt" });
  });
});

it("an invalid argument is rejected with its name", async () => {
  await setUp();
  const calls: [string, () => unknown][] = [
    ['unknown group "typo"', () => admin.drain("typo")],
    ['unknown group "toString"', () => admin.initialize("toString")],
    ["to must be a string", () => admin.move("a", {})],
    ["keysPerSecond must be", () => admin.move("a", { to: "g2", keysPerSecond: Number.NaN })],
    ["abortMoves must be", () => admin.tidy({ abortMoves: "false" })],
    ["maxKeys must be", () => admin.balance({ maxKeys: 1 })],
    ["key must be", () => db.get(7)],
    ["success must be", () => db.transaction({ compares: [] })],
    [
      'unknown option "else"',
      () => db.transaction({ compares: [], success: [], failure: [], else: [] }),
    ],
    ["limit must be", () => db.scan(ALL_KEYS, { limit: Number.NaN }).next()],
    ["timeoutMs must be", () => createShardedKv({ groups: { g1 }, timeoutMs: "3000" as never })],
    ["groups must be", () => createShardAdmin({ groups: {} })],
    ["groups.g1 must be", () => createShardedKv({ groups: { g1: Promise.resolve(g1) as never } })],
    ["prefix must be", () => inNamespace({ g1 }, undefined)],
    ["key must be", () => hashed(7 as never)],
    ["ranges must be", () => hashedSplits(Number.NaN)],
  ];
  for (const [message, call] of calls) await expect(async () => call()).rejects.toThrow(message);
});
