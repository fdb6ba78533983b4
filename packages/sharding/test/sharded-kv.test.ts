import { put, range, utf8, value, version, withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { renderMetrics } from "@quorate/runtime/metrics";
import { TraceRecorder } from "@quorate/test-kit/trace-recorder";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { createShardAdmin, createShardedKv } from "../src/index.ts";
import { ALL_RECORDS } from "../src/records.ts";
import { replaced } from "./replaced.ts";

describe("a key space over several groups", () => {
  let stores;
  let groups;
  let db;
  let admin;

  beforeEach(async () => {
    stores = await Promise.all([1, 2, 3].map(() => startLocalKv()));
    const clients = await Promise.all(stores.map((store) => store.client()));
    groups = { g1: clients[0], g2: clients[1], g3: clients[2] };
    db = createShardedKv({ groups });
    admin = createShardAdmin({ groups });
  });

  afterEach(() => Promise.all(stores.map((store) => store[Symbol.asyncDispose]())));

  const all = async (keys = withPrefix("")) => {
    const found = [];
    for await (const { key, value: held } of db.scan(keys)) found.push([utf8(key), utf8(held)]);
    return found;
  };

  it("includes the existing keys of the initial store, and behaves like one store", async () => {
    await groups.g1.put("soup", "2");
    await admin.initialize("g1");
    await admin.initialize("g1");
    expect(utf8(await db.get("soup"))).toBe("2");
    expect(await db.put("tea", "1")).toMatchObject({ kind: "committed" });
    expect(await db.delete("soup")).toMatchObject({ kind: "committed", result: { deleted: 1 } });
    expect(await db.get("soup")).toBeUndefined();
    const outcome = await db.transaction({
      compares: [value("tea", "=", "1"), version("cake", "=", 0)],
      success: [put("cake", "3"), range("tea")],
      failure: [],
    });
    expect(outcome).toMatchObject({ kind: "committed", result: { succeeded: true } });
    expect(await all()).toEqual([
      ["cake", "3"],
      ["tea", "1"],
    ]);
  });

  it("keeps a lone write in its caller's trace, and a batch or a lookup in none", async () => {
    await admin.initialize("g1");
    const tracer = new TraceRecorder();
    const seen = [];
    for (const method of ["range", "transaction"]) {
      const call = groups.g1[method].bind(groups.g1);
      vi.spyOn(groups.g1, method).mockImplementation((...values) => {
        seen.push(`${method} in ${tracer.current}`);
        return call(...values);
      });
    }
    const write = (caller) => tracer.as(caller, () => db.put(caller, "1"));
    await write("alice");
    await Promise.all([write("bob"), write("carol")]);
    expect(seen).toEqual(["range in none", "transaction in alice", "transaction in none"]);
  });

  it("counts its calls, and the cached ranges that were outdated", async () => {
    await admin.initialize("g1");
    await db.put("a", "1");
    await admin.split("m");
    await db.get("a");
    expect(db.metrics()).toMatchObject({ reads: 1, writes: 1, staleRanges: 1, waitingLookups: 0 });
    expect(await renderMetrics({ db })).toContain('quorate_sharding_writes_total{name="db"} 1');
  });

  it("uses the bytes at the time of each call, if the caller reuses its buffer", async () => {
    await admin.initialize("g1");
    const buffer = Buffer.alloc(1);
    const forEach = (call) => Promise.all(["a", "b"].map((text) => call(buffer.fill(text))));
    await forEach((bytes) => db.put(bytes, bytes));
    expect(await all()).toEqual([
      ["a", "a"],
      ["b", "b"],
    ]);
    expect(await forEach(async (bytes) => utf8(await db.get(bytes)))).toEqual(["a", "b"]);
    const compared = await forEach((bytes) =>
      db.transaction({ compares: [value("a", "=", bytes)], success: [], failure: [] }),
    );
    expect(compared.map(({ result }) => result.succeeded)).toEqual([true, false]);
    await forEach((bytes) => db.delete(bytes));
    expect(await all()).toEqual([]);
  });

  it("batches concurrent writes into one transaction, and gives each its own result", async () => {
    await admin.initialize("g1");
    await db.put("soup", "2");
    const outcomes = await Promise.all([db.put("tea", "1"), db.delete("soup"), db.delete("cake")]);
    const { revision } = stores[0].machine;
    expect(outcomes.map(({ result }) => result)).toMatchObject([
      { kind: "put", revision },
      { kind: "delete", revision, deleted: 1 },
      { kind: "delete", revision, deleted: 0 },
    ]);
  });

  it("does not fail a write because of another one in its batch", async () => {
    await admin.initialize("g1");
    await db.put("soup", "2");
    const outcomes = await Promise.allSettled([
      db.put("tea", "1"),
      db.put("large", new Uint8Array(2_000_000)),
      db.put("nothing", undefined),
      db.put("cake", "3"),
    ]);
    expect(outcomes.map(({ value: outcome, status }) => outcome?.kind ?? status)).toEqual([
      "committed",
      "rejected",
      "rejected",
      "committed",
    ]);
    await using full = await startLocalKv({ quotaBytes: 1_000 });
    const small = { g1: await full.client() };
    await createShardAdmin({ groups: small }).initialize("g1");
    const tight = createShardedKv({ groups: small });
    await tight.put("soup", "2");
    expect(
      await Promise.all([tight.put("tea", "1".repeat(2_000)), tight.delete("soup")]),
    ).toMatchObject([
      { kind: "rejected", reason: "no-space" },
      { kind: "committed", result: { deleted: 1 } },
    ]);
  });

  it("applies each of many concurrent writes once, also after their range has moved", async () => {
    await admin.initialize("g1");
    await db.put("soup", "2");
    for (const to of ["g2", "g3"]) {
      const keys = Array.from({ length: 450 }, (_, at) => `${to}/${at % 150}`);
      const writeAll = () => Promise.all(keys.map((key) => db.put(key, "x".repeat(3_000))));
      await admin.move("soup", { to });
      const outcomes = [...(await writeAll()), ...(await writeAll())];
      expect(new Set(outcomes.map(({ kind }) => kind))).toEqual(new Set(["committed"]));
      const { kvs } = await groups[to].range(withPrefix(`${to}/`));
      expect(kvs.map((kv) => kv.version)).toEqual(Array(150).fill(6));
      expect((await groups.g1.range({ key: "\u0001", rangeEnd: "\0" })).count).toBe(0);
    }
  });

  it("moves a range with all of its keys, and leaves none behind", async () => {
    await admin.initialize("g1");
    const keys = Array.from({ length: 300 }, (_, at) => `order/${String(at).padStart(3, "0")}`);
    for (const key of keys) await db.put(key, key);
    expect(await admin.split("order/1")).toBe(true);
    expect(await admin.move("order/1", { to: "g2" })).toMatchObject({ kind: "moved", keys: 200 });
    expect((await admin.ranges()).map((each) => [each.group, each.keys])).toEqual([
      ["g1", 100],
      ["g2", 200],
    ]);
    expect((await groups.g1.range(withPrefix("order/"), { countOnly: true })).count).toBe(100);
    expect((await all(withPrefix("order/"))).map(([key]) => key)).toEqual(keys);
    await admin.drain("g1");
    expect((await groups.g1.range(withPrefix("order/"), { countOnly: true })).count).toBe(0);
    expect((await all()).length).toBe(300);
  });

  it("finishes a move although the range changes during each write of the copy", async () => {
    await admin.initialize("g1");
    await db.put("soup", "0");
    let changes = 0;
    const isServed = async () => {
      const [{ value: record }] = (await groups.g1.range(ALL_RECORDS)).kvs;
      return JSON.parse(utf8(record)).state === "serving";
    };
    const outrun = replaced(groups.g2, {
      transaction: async (transaction) => {
        const isCopy = transaction.success.some(({ key }) => utf8(Buffer.from(key)) === "soup");
        if (isCopy && changes < 100 && (await isServed())) {
          await groups.g1.put("soup", `${++changes}`);
          await groups.g1.put("soup", `${++changes}`);
        }
        return groups.g2.transaction(transaction);
      },
    });
    const mover = createShardAdmin({ groups: { ...groups, g2: outrun } });
    expect(await mover.move("soup", { to: "g2" })).toMatchObject({ kind: "moved" });
    expect(changes).toBeLessThan(100);
    expect(utf8(await db.get("soup"))).toBe(`${changes}`);
  });

  it("does not let an overtaken move delete the copy of a newer one", async () => {
    await admin.initialize("g1");
    await db.put("soup", "2");
    let newer;
    let older;
    let decided;
    const isDecided = new Promise((resolve) => (decided = resolve));
    const clients = (name, own) => ({ groups: { ...groups, [name]: replaced(groups[name], own) } });
    const stopsWhenDecided = clients("g1", {
      async transaction(request) {
        const outcome = await groups.g1.transaction(request);
        if (!JSON.stringify(request.success).includes("moved")) return outcome;
        decided();
        await older; // All keys are in g2, which does not serve them yet.
        return outcome;
      },
    });
    const isOvertaken = clients("g2", {
      async read(request) {
        newer ??= createShardAdmin(stopsWhenDecided).move("soup", { to: "g2" });
        await isDecided;
        return groups.g2.read(request);
      },
    });
    older = createShardAdmin(isOvertaken).move("soup", { to: "g2" });
    await expect(older).resolves.toEqual({ kind: "given-up" });
    await expect(newer).resolves.toMatchObject({ kind: "moved", keys: 1 });
    expect(await all()).toEqual([["soup", "2"]]);
  });

  it("splits and merges ranges, and rejects a transaction that spans two groups", async () => {
    await admin.initialize("g1");
    await admin.split("m");
    const both = { compares: [], success: [put("a", "1"), put("z", "1")], failure: [] };
    expect(await db.transaction(both)).toMatchObject({ kind: "committed" });
    await admin.move("z", { to: "g2" });
    await expect(db.transaction(both)).rejects.toMatchObject({ code: "cross-shard" });
    await expect(admin.merge("m")).rejects.toMatchObject({ code: "cross-shard" });
    await admin.move("a", { to: "g2" });
    expect(await admin.merge("m")).toBe(true);
    expect(await admin.ranges()).toHaveLength(1);
    expect(await db.transaction(both)).toMatchObject({ kind: "committed" });
  });

  it("spreads the keys over all groups", async () => {
    await admin.initialize("g2");
    for (let at = 0; at < 300; at++) await db.put(`key/${at}`, "x");
    await admin.balance({ maxKeys: 50 });
    const held = new Map();
    for (const { group, keys } of await admin.ranges()) {
      expect(keys).toBeLessThanOrEqual(50);
      held.set(group, (held.get(group) ?? 0) + keys);
    }
    expect(held.size).toBe(3);
    for (const keys of held.values()) expect(Math.abs(keys - 100)).toBeLessThan(50);
  });

  it("rejects compares that could match by accident after a move", async () => {
    await admin.initialize("g1");
    const compares = [version("a", "=", 3)];
    const transaction = { compares, success: [put("a", "1")], failure: [] };
    await expect(db.transaction(transaction)).rejects.toMatchObject({ code: "invalid-option" });
  });
});
