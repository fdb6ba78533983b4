import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { encodeQuery } from "../src/codec/encode-operation.ts";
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
import { type LocalKv, startLocalKv } from "../src/local/index.ts";
import { run } from "./machine.ts";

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

  it("is dropped for a node that does not know it", async () => {
    const { machine } = store;
    vi.spyOn(machine, "query").mockImplementation(
      (command) => machine.apply([{ index: 1, command }])[0],
    );
    expect(await kv.read(transaction)).toMatchObject({ results: [{ count: 10 }] });
    const keys = [];
    for await (const { key } of scan(kv, ITEMS, { pageKeys: 3 })) keys.push(utf8(key));
    expect(keys).toEqual(Array.from({ length: 10 }, (_, at) => keyAt(at)));
  });
});

it("a cache misses no write that is made between its pages", async () => {
  fill(5_100);
  const { machine } = store;
  const query = machine.query.bind(machine);
  let reads = 0;
  const queries = vi.spyOn(machine, "query").mockImplementation((command) => {
    reads++;
    for (const at of [reads, 4_996 + reads, 5_050 + reads]) {
      run(machine, remove(keyAt(at)));
      run(machine, put(`${keyAt(at)}/new`, "new"));
      run(machine, put(keyAt(at + 10), "changed"));
    }
    return query(command);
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
