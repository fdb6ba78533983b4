import { startLocalKv } from "@quorate/kv/local";
import { systemClock } from "@quorate/runtime";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createShardAdmin, createShardedKv } from "../src/index.ts";
import { replaced } from "./replaced.ts";

let g1;
let g2;
let admin;
let db;

async function startStore() {
  const store = await startLocalKv();
  onTestFinished(async () => store[Symbol.asyncDispose]());
  return store.client();
}

const invalid = (text) => ({ code: "invalid-option", message: expect.stringContaining(text) });

beforeEach(async () => {
  g1 = await startStore();
  g2 = await startStore();
  admin = createShardAdmin({ groups: { g1, g2 } });
  db = createShardedKv({ groups: { g1, g2 } });
});

describe("a lost store", () => {
  it.each(["g1", "g2"])("is not initialized again as %s", async (name) => {
    await admin.initialize(name);
    const emptied = createShardAdmin({ groups: { g1, g2, [name]: await startStore() } });
    await expect(emptied.initialize(name)).rejects.toMatchObject(invalid("has lost its data"));
  });

  it("is not confused with an interrupted initialization", async () => {
    const failing = replaced(g2, {
      transaction: (request) =>
        request.success[0].key === "\0initial"
          ? Promise.reject(new Error("crashed"))
          : g2.transaction(request),
    });
    const crashing = createShardAdmin({ groups: { g1, g2: failing } });
    await expect(crashing.initialize("g2")).rejects.toThrow("crashed");
    await admin.initialize("g2");
    expect(await admin.ranges()).toMatchObject([{ group: "g2" }]);
  });

  it("is reported by ranges and drain", async () => {
    expect(await admin.ranges()).toEqual([]);
    await admin.initialize("g1");
    await admin.split("m");
    await admin.move("m", { to: "g2" });
    const emptied = createShardAdmin({ groups: { g1, g2: await startStore() } });
    const calls = [
      emptied.ranges(),
      emptied.drain("g2"),
      createShardAdmin({ groups: { g1 } }).ranges(),
    ];
    const message = 'no group owns the keys from "m" to the end';
    await Promise.all(calls.map((call) => expect(call).rejects.toThrow(message)));
  });
});

describe("an initialized key space", () => {
  beforeEach(() => admin.initialize("g1"));

  it("shares the lookups and batches the writes of a burst on a new client", async () => {
    for (const key of ["k3", "k6"]) await admin.split(key);
    await admin.move("k3", { to: "g2" });
    const range = vi.fn<(...args) => unknown>((...args) => g1.range(...args));
    const transaction = vi.fn<(...args) => unknown>((...args) => g1.transaction(...args));
    const clock = { now: () => 0, setTimer: (ms, run) => systemClock.setTimer(ms, run) };
    const groups = { g1: replaced(g1, { range, transaction }), g2 };
    const cold = createShardedKv({ groups }, { clock });
    const puts = Array.from({ length: 1_000 }, (_, at) => cold.put(`k${at}`, "v"));
    for (const { kind } of await Promise.all(puts)) expect(kind).toBe("committed");
    expect(range.mock.calls.length).toBeLessThan(50);
    expect(transaction.mock.calls.length).toBeLessThan(20);
  });

  it("rejects the options of a store's client", async () => {
    await expect(db.put("a", "1", { lease: 7 })).rejects.toMatchObject(invalid("no options"));
    await expect(db.get("a", { revision: 1 })).rejects.toMatchObject(invalid("no options"));
    await expect(db.delete("a", { prevKv: true })).rejects.toMatchObject(invalid("no options"));
    await expect(db.get("a", { timeoutMs: 5 })).rejects.toMatchObject(invalid("timeoutMs"));
    await expect(admin.move("a", { to: "g2", keysPerSecond: 0 })).rejects.toThrow("above 0");
  });

  it("rejects a transaction that is nested too deeply", async () => {
    let nested = { kind: "put", key: "a", value: "1" };
    for (let depth = 0; depth < 100_000; depth++) {
      nested = { kind: "transaction", compares: [], success: [nested], failure: [] };
    }
    await expect(db.transaction(nested)).rejects.toMatchObject(invalid("128 deep"));
  });

  it("rejects a late import that overlaps a range admitted in the meantime", async () => {
    let isAdmitted;
    const transaction = async (request) => {
      if (isAdmitted !== undefined) return g2.transaction(request);
      await admin.split("m");
      await admin.move("m", { to: "g2" });
      const outcome = await g2.transaction(request);
      isAdmitted = outcome.result.succeeded;
      return outcome;
    };
    const late = createShardAdmin({ groups: { g1, g2: replaced(g2, { transaction }) } });
    expect(await late.move("a", { to: "g2" })).toEqual({ kind: "given-up" });
    expect(isAdmitted).toBe(false);
  });

  it("names a key that is too large to move", async () => {
    expect(await db.put("big", new Uint8Array(1_572_800))).toMatchObject({ kind: "committed" });
    await expect(admin.drain("g1")).rejects.toMatchObject(invalid('the key "big"'));
    expect(await db.get("big")).toHaveLength(1_572_800);
  });

  it("rejects a move between two names of one store", async () => {
    await db.put("soup", "2");
    const aliased = createShardAdmin({ groups: { g1, g2: g1 } });
    await expect(aliased.drain("g2")).rejects.toMatchObject(invalid("the same store"));
    expect(await db.get("soup")).toHaveLength(1);
  });
});
