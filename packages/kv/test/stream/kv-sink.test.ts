import type { SinkWriter } from "@quorate/stream";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type KvClient, scan, utf8, withPrefix } from "../../src/index.ts";
import { type LocalKv, startLocalKv } from "../../src/local/index.ts";
import { kvSink, KvTables } from "../../src/stream/index.ts";

interface Count {
  readonly of: string;
  readonly count: number;
}

const PREFIX = "counts/";

describe("a store as a sink", () => {
  let store: LocalKv;
  let kv: KvClient;
  let latest: unknown;

  beforeEach(async () => {
    store = await startLocalKv();
    kv = await store.client();
    latest = "a checkpoint";
  });

  afterEach(() => store[Symbol.asyncDispose]());

  const sink = () =>
    kvSink<Count>({
      store: kv,
      prefix: PREFIX,
      checkpoints: { latest: async () => latest },
      keyOf: ({ of }) => of,
      isDeleted: ({ count }) => count < 0,
      encode: ({ count }) => String(count),
    });

  const writer = async (subtask = 0): Promise<SinkWriter<Count>> =>
    sink().open({ id: "counts", subtask, subtasks: 2 });

  async function found(): Promise<Record<string, string>> {
    const entries: [string, string][] = [];
    for await (const { key, value } of scan(kv, withPrefix(PREFIX))) {
      const name = utf8(key).slice(PREFIX.length);
      if (!name.startsWith("checkpoint")) entries.push([name, utf8(value)]);
    }
    return Object.fromEntries(entries);
  }

  it.each(["checkpoint", "checkpoint/1"])(
    "rejects a record with the reserved key %s",
    async (of) => {
      const own = await writer();
      expect(() => own.write([{ of, count: 1 }])).toThrow("where the sink stores its progress");
    },
  );

  it("rejects a record whose data JSON would lose, before its checkpoint is durable", async () => {
    const checkpoints = { latest: async () => latest };
    const plain = kvSink<Count>({ store: kv, prefix: PREFIX, checkpoints, keyOf: ({ of }) => of });
    const own = await plain.open({ id: "counts", subtask: 0, subtasks: 1 });
    await own.write([{ of: "north", count: NaN }]);
    expect(own.prepare(1)).toBeDefined();
    await own.write([{ of: "north", count: new Set([1]) as never }]);
    expect(() => own.prepare(2)).toThrow('"north": JSON cannot represent a value of type Set');
  });

  it.each([undefined, "a checkpoint"])(
    "refuses a prefix with keys that no sink wrote (%s)",
    async (checkpoint) => {
      latest = checkpoint;
      await kv.put(`${PREFIX}address`, "Mill Lane");
      await kv.put(`${PREFIX}checkpoint`, "Charlie");
      await expect(sink().recover({}, [])).rejects.toThrow(
        /no sink wrote, such as "counts.address"/,
      );
      expect(await found()).toEqual({ address: "Mill Lane" });
    },
  );

  it("deletes the output of a run that died within its first commit", async () => {
    latest = undefined;
    await sink().recover({}, []);
    for (const key of ["a", "z"]) await kv.put(PREFIX + key, "1");
    await sink().recover({}, []);
    expect(await found()).toEqual({});
  });

  it("deletes the keys whose last record is a deletion", async () => {
    const own = await writer();
    const all = (count) => Array.from({ length: 250 }, (_, at) => ({ of: `${at}`, count }));
    void own.write(all(1));
    await own.commit(own.prepare(1));
    void own.write([...all(-1), { of: "7", count: 2 }]);
    await own.commit(own.prepare(2));
    expect(await found()).toEqual({ 7: "2" });
  });

  /** Commits one checkpoint of `rows` through the sink of `KvTables`. */
  async function commitRows(rows, windows = []) {
    const tables = new KvTables({ prefix: PREFIX, windows, retentionMs: 1 });
    const own = await tables.sink(kv, { latest: async () => latest }).open({ subtask: 0 });
    await own.write(rows);
    await own.commit(own.prepare(1));
    return tables.checkpoint(kv);
  }

  const rowsOf = (length, bytes) =>
    Array.from({ length }, (_, at) => ({ table: "t", of: `${at}`, value: "x".repeat(bytes) }));

  it.each([
    [150, 16_384],
    [12, 1_000_000],
  ])("writes a checkpoint of %i records of %i bytes", async (count, bytes) => {
    expect(await commitRows(rowsOf(count, bytes))).toBe(1);
    expect(Object.keys(await found())).toHaveLength(count);
  });

  it("writes a checkpoint that deletes more ranges than a transaction can", async () => {
    const windows = Array.from({ length: 200 }, (_, at) => `w${at}`);
    expect(await commitRows([{ table: "w0", startMs: 5, value: 1 }], windows)).toBe(1);
  });

  it("writes a checkpoint with more rows than a call can have arguments", async () => {
    const rows = Array.from({ length: 1_000_000 }, () => ({ table: "w", startMs: 1, value: 1 }));
    rows.push({ table: "w", startMs: 9, value: 2 });
    const tables = new KvTables({ prefix: PREFIX, windows: ["w"], retentionMs: 1 });
    const transactions = [{ checkpointId: 1, rows }];
    await tables.sink(kv, { latest: async () => latest }).recover("counts", transactions);
    expect(await tables.rows(kv, "w")).toEqual([{ startMs: 9, of: "", value: 2 }]);
  });

  it("does not mark a checkpoint as written if the store rejects one of its records", async () => {
    const rows = [...rowsOf(3, 1), { table: "large", value: "x".repeat(2_000_000) }];
    await expect(commitRows(rows)).rejects.toThrow("request-too-large");
    expect(await kv.get(`${PREFIX}checkpoint`)).toBeUndefined();
  });

  it("rejects a key that is a promise", async () => {
    const of = Promise.resolve("a");
    const own = await writer();
    expect(() => own.write([{ of, count: 1 }])).toThrow("keyOf returned a promise");
  });

  it("writes a checkpoint in several transactions, while a killed process repeats the one before", async () => {
    const own = await writer();
    const transactions = [1, 2].map((count) => {
      void own.write(Array.from({ length: 250 }, (_, at) => ({ of: `${at}`, count })));
      return own.prepare(count);
    });
    await own.commit(transactions[0]);
    await Promise.all(transactions.toReversed().map(async (each) => own.commit(each)));
    expect(Object.values(await found())).toEqual(Array(250).fill("2"));
  });

  it("holds the latest checkpoint despite reordered and repeated commits", async () => {
    const commits = fc.array(fc.nat(3), { minLength: 1, maxLength: 12 });
    await fc.assert(
      fc.property(commits, async (order) => {
        latest = undefined;
        await sink().recover({ id: "counts" }, []);
        latest = "a checkpoint";
        const own = await writer();
        const transactions = [1, 2, 3, 4].map((id) => {
          void own.write([{ of: "a", count: id }]);
          return own.prepare(id);
        });
        let newest = 0;
        for (const at of order) {
          await own.commit(transactions[at]);
          newest = Math.max(newest, at + 1);
          expect(await found()).toEqual({ a: String(newest) });
        }
      }),
      { numRuns: 20 },
    );
  });

  it("has the records of all subtasks of a checkpoint", async () => {
    const both = [await writer(0), await writer(1)];
    await both[0]!.write([{ of: "a", count: 1 }]);
    await both[1]!.write([{ of: "b", count: 2 }]);
    const prepared = both.map((each) => each.prepare(7));
    await sink().recover({ id: "counts" }, [...prepared, ...prepared]);
    expect(await found()).toEqual({ a: "1", b: "2" });
  });

  it.each([0, 1])(
    "fails if the store is ahead of subtask %i, at the start or later",
    async (subtask) => {
      const [original, copy] = [await writer(subtask), await writer(subtask)];
      await original.write([{ of: "a", count: 40 }]);
      await original.commit(original.prepare(9));
      const message = /checkpoint 9 under "counts\/", but this run is at checkpoint 8.*Delete/;
      await copy.write([{ of: "a", count: 3 }]);
      await expect(copy.commit(copy.prepare(8))).rejects.toThrow(message);
      latest = { id: 8 };
      await expect(sink().recover({ id: "counts" }, [])).rejects.toThrow(message);
      latest = { id: 9 };
      await sink().recover({ id: "counts" }, []);
      expect(await found()).toEqual({ a: "40" });
    },
  );

  it("fails instead of continuing an output that was deleted while it ran", async () => {
    const own = await writer();
    await own.write([{ of: "a", count: 1 }]);
    await own.commit(own.prepare(1));
    const writers = [own, await writer()];
    await kv.delete(withPrefix(PREFIX));
    for (const each of writers) {
      await each.write([{ of: "b", count: 1 }]);
      await expect(each.commit(each.prepare(2))).rejects.toMatchObject({ code: "position-lost" });
    }
    expect(await found()).toEqual({});
  });

  it.each(["", "c", "counts", "counts/daily/", `counts/${"long".repeat(40)}`])(
    "refuses to share keys with a sink of the prefix %j, whichever starts first",
    async (prefix) => {
      const other = kvSink({
        store: kv,
        prefix,
        checkpoints: { latest: async () => {} },
        keyOf: String,
      });
      for (const [first, second] of [
        [sink(), other],
        [other, sink()],
      ]) {
        await kv.delete(withPrefix("c"));
        await first.recover({}, []);
        await expect(second.recover({}, [])).rejects.toThrow("a prefix of its own");
      }
    },
  );

  it("deletes the output of a lost run, and nothing else", async () => {
    await kv.put("other", "stays");
    const own = await writer();
    await own.write([{ of: "a", count: 1 }]);
    await own.commit(own.prepare(1));
    latest = undefined;
    await sink().recover({ id: "counts" }, []);
    expect(await found()).toEqual({});
    expect(await kv.get("other")).toBeDefined();
  });
});
