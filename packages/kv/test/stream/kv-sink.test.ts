import type { SinkWriter } from "@quorate/stream";
import fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type KvClient, scan, utf8, withPrefix } from "../../src/index.ts";
import { type LocalKv, startLocalKv } from "../../src/local/index.ts";
import { kvSink } from "../../src/stream/index.ts";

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

  const writer = (subtask = 0): SinkWriter<Count> =>
    sink().open({ id: "counts", subtask, subtasks: 2 }) as SinkWriter<Count>;

  async function found(): Promise<Record<string, string>> {
    const entries: [string, string][] = [];
    for await (const { key, value } of scan(kv, withPrefix(PREFIX))) {
      const name = utf8(key).slice(PREFIX.length);
      if (!name.startsWith("checkpoint")) entries.push([name, utf8(value)]);
    }
    return Object.fromEntries(entries);
  }

  it.each(["checkpoint", "checkpoint/1"])("rejects a record with the reserved key %s", (of) => {
    expect(() => writer().write([{ of, count: 1 }])).toThrow("where the sink stores its progress");
  });

  it("deletes the keys whose last record is a deletion", async () => {
    const own = writer();
    const all = (count) => Array.from({ length: 250 }, (_, at) => ({ of: `${at}`, count }));
    void own.write(all(1));
    await own.commit(own.prepare(1));
    void own.write([...all(-1), { of: "7", count: 2 }]);
    await own.commit(own.prepare(2));
    expect(await found()).toEqual({ 7: "2" });
  });

  it("rejects a key that is a promise", () => {
    const of = Promise.resolve("a");
    expect(() => writer().write([{ of, count: 1 }])).toThrow("keyOf returned a promise");
  });

  it("writes a checkpoint in several transactions, while a killed process repeats the one before", async () => {
    const own = writer();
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
      fc.asyncProperty(commits, async (order) => {
        const own = writer();
        const transactions = [1, 2, 3, 4].map((id) => {
          void own.write([{ of: "a", count: id }]);
          return own.prepare(id);
        });
        let newest = 0;
        latest = undefined;
        await sink().recover({ id: "counts" }, []);
        latest = "a checkpoint";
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
    const both = [writer(0), writer(1)];
    await both[0]!.write([{ of: "a", count: 1 }]);
    await both[1]!.write([{ of: "b", count: 2 }]);
    const prepared = both.map((each) => each.prepare(7));
    await sink().recover({ id: "counts" }, [...prepared, ...prepared]);
    expect(await found()).toEqual({ a: "1", b: "2" });
  });

  it.each([0, 1])(
    "fails if the store is ahead of subtask %i, at the start or later",
    async (subtask) => {
      const [original, copy] = [writer(subtask), writer(subtask)];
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

  it("deletes the output of a lost run, and nothing else", async () => {
    await kv.put("other", "stays");
    const own = writer();
    await own.write([{ of: "a", count: 1 }]);
    await own.commit(own.prepare(1));
    latest = undefined;
    await sink().recover({ id: "counts" }, []);
    expect(await found()).toEqual({});
    expect(await kv.get("other")).toBeDefined();
  });
});
