import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { encodeCommand, encodeQuery } from "../src/codec/encode-operation.ts";
import {
  decodeResult,
  KvStateMachine,
  put,
  range,
  remove,
  scan,
  utf8,
  withPrefix,
} from "../src/index.ts";
import { LmdbEngine } from "../src/lmdb/index.ts";
import { type LocalKv, startLocalKv } from "../src/local/index.ts";
import { inText, query, run } from "./machine.ts";

const ITEMS = withPrefix("item/");
const keyAt = (at: number): string => `item/${10_000 + at}`;

let store: LocalKv;
let kv: Awaited<ReturnType<LocalKv["client"]>>;

beforeEach(async () => {
  store = await startLocalKv();
  kv = await store.client();
});

afterEach(() => store.stop());

function fill(keys: number): void {
  for (let at = 0; at < keys; at++) run(store.machine, put(keyAt(at), "old"));
}

describe("skipCount", () => {
  const page = range(ITEMS, { limit: 2, skipCount: true });
  const transaction = { compares: [], success: [page], failure: [] };
  beforeEach(() => fill(10));

  it("makes the count of a read a lower bound, and has no effect in the log", async () => {
    expect(await kv.read(transaction)).toMatchObject({ results: [{ more: true, count: 3 }] });
    expect(await kv.transaction(transaction)).toMatchObject({
      result: { results: [{ count: 10 }] },
    });
  });

  it("is malformed in a log entry, as on the replicas that do not know it", () => {
    const [result] = store.machine.apply([{ index: 1, command: encodeQuery(page) }]);
    expect(decodeResult(result)).toEqual({ kind: "refused", code: "malformed" });
  });
});

function onLmdb(): KvStateMachine {
  const directory = mkdtempSync(join(tmpdir(), "kv-pages-"));
  const engine = LmdbEngine.open(directory);
  onTestFinished(async () => {
    await engine.close();
    rmSync(directory, { recursive: true });
  });
  return new KvStateMachine({}, { engine });
}

describe("maxBytes", () => {
  it.each([
    ["in memory", () => new KvStateMachine()],
    ["on LMDB", onLmdb],
  ])("returns the first entries that fit, and at least one, %s", async (_, create) => {
    const machine = create();
    for (let at = 0; at < 30; at++) {
      run(machine, put(keyAt(at % 13), "v".repeat([0, 900, 26, 3, 226][at % 5])));
    }
    const reads = fc.record({
      key: fc.nat(13).map(keyAt),
      maxBytes: fc.oneof(fc.constantFrom(1, 174, 177), fc.integer({ min: 1, max: 4_000 })),
      limit: fc.constantFrom(0, 0, 1, 4),
      revision: fc.constantFrom(0, 10, 20),
      minModRevision: fc.constantFrom(0, 0, 15),
      keysOnly: fc.boolean(),
      skipCount: fc.boolean(),
      sort: fc.record({
        target: fc.constantFrom("key", "key", "value"),
        order: fc.constantFrom("ascending", "descending"),
      }),
    });
    const property = fc.property(reads, ({ key: first, ...options }) => {
      const read = range({ ...ITEMS, key: first }, options);
      const whole = query(machine, { ...read, maxBytes: 0, skipCount: false });
      let bytes = 0;
      const kvs = whole.kvs.filter(
        ({ key, value }, at) => (bytes += key.length + value.length + 64) <= read.maxBytes || !at,
      );
      const page = inText(decodeResult(machine.query(encodeQuery(read))));
      expect(page).toMatchObject({ kvs, more: whole.more || kvs.length < whole.kvs.length });
      expect(page.count).toBeLessThanOrEqual(whole.count);
      expect(page.count).toBeGreaterThanOrEqual(read.skipCount ? kvs.length : whole.count);
    });
    await fc.assert(property, { numRuns: 500, seed: 1 });
  });

  it("may be ignored by the range function that a caller passes to scan", async () => {
    for (let at = 0; at < 6; at++) run(store.machine, put(keyAt(at), "v".repeat(1_500_000)));
    const own = { range: (keys, { limit }) => kv.range(keys, { limit }) };
    expect(await Readable.from(scan(own, ITEMS)).toArray()).toHaveLength(6);
  });

  it("never enters the log, where every version rejects it", () => {
    const page = range(ITEMS, { maxBytes: 1 });
    expect(encodeCommand(page)).toEqual(encodeCommand(range(ITEMS)));
    const [result] = store.machine.apply([{ index: 1, command: encodeQuery(page) }]);
    expect(decodeResult(result)).toEqual({ kind: "refused", code: "malformed" });
  });

  it("is not resent to a node that rejects it", async () => {
    const { machine } = store;
    vi.spyOn(machine, "query").mockImplementation(
      (command) => machine.apply([{ index: 1, command }])[0],
    );
    await expect(kv.range(ITEMS, { maxBytes: 2_048 })).rejects.toMatchObject({ code: "malformed" });
  });
});

it("a cache misses no write that is made between its pages", async () => {
  fill(5_100);
  const { machine } = store;
  const answer = machine.query.bind(machine);
  let reads = 0;
  const queries = vi.spyOn(machine, "query").mockImplementation((command) => {
    reads++;
    for (const at of [reads, 4_996 + reads, 5_050 + reads]) {
      run(machine, remove(keyAt(at)));
      run(machine, put(`${keyAt(at)}/new`, "new"));
      run(machine, put(keyAt(at + 10), "changed"));
    }
    return answer(command);
  });
  await using cache = await kv.cache("item/");
  queries.mockRestore();
  await cache.sync();
  const [cached, stored] = [cache.entries(), (await kv.range(ITEMS)).kvs].map((entries) =>
    entries.map(({ key, value }) => `${utf8(key)}=${utf8(value)}`),
  );
  expect(reads).toBeGreaterThan(2);
  expect(cached).toEqual(stored);
});

it.each([
  ["in key order", { target: "key", order: "ascending" }, "01234", undefined],
  ["in an order that agrees with the keys", { target: "createRevision" }, "01234", undefined],
  ["in descending order", { order: "descending" }, "43", "invalid-option"],
  ["that differs from key order within a page", { target: "modRevision" }, "10234", undefined],
  ["whose next page would skip a key", { target: "value" }, "02", "invalid-option"],
])("a scan %s yields its pages for as long as they are right", async (_, sort, keys, code) => {
  await kv.delete(withPrefix("sorted/"));
  for (const at of [0, 1, 2, 3, 4]) await kv.put(`sorted/${at}`, "");
  for (const at of [1, 0, 2, 3, 4]) await kv.put(`sorted/${at}`, "acbde"[at]);
  const scanned = { keys: "", code: undefined };
  try {
    for await (const { key } of scan(kv, withPrefix("sorted/"), { sort, pageKeys: 2 }))
      scanned.keys += utf8(key).at(-1);
  } catch (error) {
    scanned.code = error.code;
  }
  expect(scanned).toEqual({ keys, code });
});

it("a descending scan reads nothing but its page", async () => {
  for (const at of [0, 1, 2, 3, 4]) await kv.put(`newest/${at}`, "");
  const counted = { range: vi.fn<typeof kv.range>((...args) => kv.range(...args)) };
  const options = { sort: { order: "descending" }, pageKeys: 2 };
  const { value } = await scan(counted, withPrefix("newest/"), options).next();
  expect(utf8(value.key)).toBe("newest/4");
  expect(counted.range).toHaveBeenCalledOnce();
});

it("a restore writes its leases and keys in several pieces, while a lease is revoked", async () => {
  const source = new KvStateMachine();
  const leases = 10_001;
  for (let lease = 1; lease <= leases; lease++)
    run(source, { kind: "grant-lease", lease, ttlSeconds: 600 });
  for (let at = 0; at < 10; at++)
    run(source, put(keyAt(at), "v".repeat(400_000), { lease: at % 2 ? leases : 1 }));
  await kv.importFrom([source.exportFrom(0)], {
    onProgress: (bytes) => {
      if (bytes > 0) run(store.machine, { kind: "revoke-lease", lease: 1 });
    },
  });
  expect(store.machine.leases()).toHaveLength(leases - 1);
  expect(store.machine.lease(leases)?.keys).toHaveLength(5);
  expect(store.machine.size).toBe(5);
});
