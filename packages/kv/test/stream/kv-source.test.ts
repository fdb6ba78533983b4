import type { Batch } from "@quorate/stream";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type KvClient, KvError, put } from "../../src/index.ts";
import { type LocalKv, startLocalKv } from "../../src/local/index.ts";
import { kvSource } from "../../src/stream/index.ts";
import { decode, PREFIX, readOrders } from "./read-orders.ts";

describe("a store as a source", () => {
  let store: LocalKv;
  let kv: KvClient;
  let ending: AbortController;

  async function start(options: Parameters<typeof startLocalKv>[0] = {}): Promise<void> {
    store = await startLocalKv(options);
    kv = await store.client();
    ending = new AbortController();
  }

  beforeEach(() => start());

  afterEach(async () => {
    ending.abort();
    await store[Symbol.asyncDispose]();
  });

  async function write(...keys: readonly string[]): Promise<void> {
    for (const key of keys) await kv.put(PREFIX + key, "");
  }

  const read = (position: number | undefined, count: number, client: KvClient = kv) =>
    readOrders(client, position, count, ending.signal);

  it("yields existing keys and then new ones, in write order", async () => {
    await write("c", "a", "b");
    await kv.put("reviews/c", "of another kind");
    const reading = read(undefined, 5);
    await write("0", "z");
    expect((await reading).records).toEqual(["c", "a", "b", "0", "z"]);
  });

  it("resumes at the store's revision, and refuses a store that is behind its position", async () => {
    await write("a");
    const { revision } = await kv.range({ key: "any" });
    await expect(read(revision + 1, 1)).rejects.toMatchObject({ code: "position-lost" });
    const reading = read(revision, 1);
    await write("b");
    expect((await reading).records).toEqual(["b"]);
  });

  it("reports that it is caught up only after all earlier writes, and not in an outage", async () => {
    const client = await store.client({ watchProgressMs: 5 });
    let probes = 0;
    const range: KvClient["range"] = async (keys, options) => {
      if (options?.consistency !== "linearizable") return client.range(keys, options);
      if (++probes < 3) throw new KvError("unavailable", "no leader");
      if (probes === 3) await write("new");
      return client.range(keys, options);
    };
    const stores = { shard: { range, watch: client.watch.bind(client) } };
    const context = {
      id: "orders",
      subtask: 0,
      subtasks: 1,
      positions: new Map(),
      signal: ending.signal,
      followsClock: true,
    };
    const events: string[] = [];
    for await (const batch of await kvSource({ stores, prefix: PREFIX, decode }).open(context)) {
      events.push(...batch.records);
      if (batch.caughtUpAtMs !== undefined && events.push("caught up") >= 3) break;
    }
    expect(events).toEqual(["new", "caught up", "caught up"]);
  });

  it("a slow reader resumes after compaction without duplicates or gaps", async () => {
    const slow = await store.client({ watchBufferBytes: 1 });
    const source = kvSource({ stores: { shard: slow }, prefix: PREFIX, decode });
    const positions = new Map<string, unknown>();
    const { signal } = ending;
    const opened = await source.open({ id: "orders", subtask: 0, subtasks: 1, positions, signal });
    const batches = (opened as AsyncIterable<Batch<string>>)[Symbol.asyncIterator]();
    const records: string[] = [];
    const next = async (): Promise<void> => {
      records.push(...((await batches.next()).value as Batch<string>).records);
    };
    await write("first");
    while (records.length < 1) await next();
    const keys = Array.from({ length: 30 }, (_, at) => `${30 - at}`);
    const asked = next(); // now it watches
    await write(...keys);
    await kv.compact(store.machine.revision);
    await asked;
    while (records.length < 31) await next();
    expect(records).toEqual(["first", ...keys]);
  });

  it("a batch of existing keys never ends within a revision", async () => {
    for (let batch = 0; batch < 12; batch++) {
      const success = Array.from({ length: 100 }, (_, at) => put(`${PREFIX}${batch}/${at}`, ""));
      await kv.transaction({ compares: [], success, failure: [] });
    }
    const first = await read(undefined, 1);
    const rest = await read(first.batches.at(-1)!.position as number, 1);
    expect([first.records.length, rest.records.length]).toEqual([1_100, 100]);
  });

  it("announces each shard before any record, and gives it to one subtask", async () => {
    const stores = { one: kv, two: kv, three: kv };
    await write("a");
    const announced = async (subtask: number): Promise<(string | undefined)[]> => {
      const source = kvSource({ stores, prefix: PREFIX, decode });
      const positions = new Map([["two", 7]]);
      const { signal } = ending;
      const opened = await source.open({ id: "o", subtask, subtasks: 2, positions, signal });
      const found: Batch<string>[] = [];
      for await (const batch of opened as AsyncIterable<Batch<string>>) {
        if (batch.records.length > 0) break;
        found.push(batch);
      }
      if (subtask === 1) expect(found[0]).toEqual({ split: "two", records: [], position: 7 });
      return found.map(({ split }) => split);
    };
    await write("b", "c", "d", "e", "f", "g", "h");
    expect((await announced(0)).slice(0, 2)).toEqual(["one", "three"]);
    expect(await announced(1)).toContain("two");
  });

  it.each(["the start", "a position", "a compacted position", "the end"])(
    "reports a backlog from %s until it has delivered every existing key",
    async (from) => {
      await write("a");
      const afterFirst = store.machine.revision;
      await write("b", "c");
      await kv.put("reviews/c", "of another kind");
      const { revision } = store.machine;
      if (from === "a compacted position") await kv.compact(revision);
      const position = { "the start": 0, "the end": revision }[from] ?? afterFirst;
      const positions = new Map([["shard", position]]);
      const source = kvSource({ stores: { shard: kv }, prefix: PREFIX, decode });
      const context = { id: "orders", subtask: 0, subtasks: 1, positions, signal: ending.signal };
      const seen: string[] = [];
      for await (const { records, hasMore } of await source.open(context)) {
        seen.push(...records);
        if (hasMore && seen.length === 0) seen.push("backlog:");
        if (hasMore === false) break;
      }
      expect(seen.join("")).toBe(`backlog:${{ "the start": "abc", "the end": "" }[from] ?? "bc"}`);
    },
  );

  it("ends when its signal aborts, even while waiting", async () => {
    const reading = read(undefined, Infinity);
    await write("a");
    ending.abort();
    expect((await reading).batches.length).toBeGreaterThan(0);
  });
});
