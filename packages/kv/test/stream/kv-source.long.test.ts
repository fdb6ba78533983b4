import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type KvClient } from "../../src/index.ts";
import { type LocalKv, startLocalKv } from "../../src/local/index.ts";
import { PREFIX, readOrders } from "./read-orders.ts";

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

  const read = (position: number | undefined, count: number) =>
    readOrders(kv, position, count, ending.signal);

  it("a position always yields the same records, regardless of compaction", async () => {
    const keys = fc.uniqueArray(fc.integer({ min: 0, max: 999 }).map(String), {
      minLength: 2,
      maxLength: 40,
    });
    await fc.assert(
      fc.property(keys, fc.nat(), fc.integer({ min: 1, max: 30 }), async (all, cut, keep) => {
        await store[Symbol.asyncDispose]();
        await start({ keepRevisions: keep });
        const before = all.slice(0, 1 + (cut % (all.length - 1)));
        const after = all.slice(before.length);
        await write(...before);
        const { batches } = await read(undefined, before.length);
        await write(...after);
        const position = batches.at(-1)!.position as number;
        expect((await read(position, after.length)).records).toEqual(after);
        expect((await read(undefined, all.length)).records).toEqual(all);
      }),
      { numRuns: 60 },
    );
  });
});
