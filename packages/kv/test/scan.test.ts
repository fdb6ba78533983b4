import { integerBetween, pick, seededRandom } from "@quorate/runtime";
import { describe, expect, it, onTestFinished } from "vitest";
import { ALL_KEYS, KvError, put, scan, utf8 } from "../src/index.ts";
import { startLocalKv } from "../src/local/index.ts";

async function accounts() {
  const store = await startLocalKv();
  onTestFinished(() => store.stop());
  const kv = await store.client();
  const set = (value) =>
    kv.transaction({ compares: [], success: [put("a", value), put("b", value)], failure: [] });
  await set("old");
  return { kv, set };
}

async function valuesOf(kv, options, betweenPages: () => Promise<unknown> = async () => {}) {
  const values = [];
  for await (const { value } of scan(kv, ALL_KEYS, { pageKeys: 1, ...options })) {
    values.push(utf8(value));
    await betweenPages();
  }
  return values;
}

describe("a scan", () => {
  it.each([
    [{}, ["old", "old"]],
    [{ revision: "latest" }, ["old", "new"]],
    [{ limit: 1 }, ["old"]],
  ])("with %j reads %j while a transaction commits", async (options, expected) => {
    const { kv, set } = await accounts();
    expect(await valuesOf(kv, options, () => set("new"))).toEqual(expected);
  });

  it("throws `compacted` if its revision is gone", async () => {
    const { kv, set } = await accounts();
    const compact = async () => kv.compact((await set("new")).result.revision);
    await expect(valuesOf(kv, {}, compact)).rejects.toMatchObject({ code: "compacted" });
  });

  it("outlasts compactions while its remaining keys are unchanged, and never mixes revisions", async () => {
    const { kv } = await accounts();
    for (let seed = 1; seed <= Number(process.env.SCAN_SEEDS ?? 12); seed++) {
      const random = seededRandom(seed);
      const keys = "abcdefghijkl".split("");
      await kv.delete(ALL_KEYS);
      await Promise.all(keys.map((key) => kv.put(key, "old")));
      const change = pick(random, [
        undefined,
        undefined,
        () => kv.put("l", "new"),
        () => kv.put("m", "new"),
        () => kv.delete("l"),
      ]);
      const changeAt = integerBetween(random, 0, 8);
      const read = [];
      const loop = async () => {
        for await (const { key, value } of scan(kv, ALL_KEYS, { pageKeys: 2 })) {
          if (read.length === changeAt) await change?.();
          read.push(utf8(key) + utf8(value));
          const { result } = await kv.put(key, "new");
          if (read.length > 2 && random.next() < 0.5) await kv.compact(result.revision);
        }
      };
      const error = await loop().catch((thrown) => thrown);
      if (error) expect(change && error.message, `seed ${seed}`).toContain('revision: "latest"');
      const expected = keys.map((key) => `${key}old`);
      expect(read, `seed ${seed}`).toEqual(error ? expected.slice(0, read.length) : expected);
    }
  });

  it("continues if a stale page reaches a node that is behind", async () => {
    const { kv } = await accounts();
    const range = async (keys, options) => {
      if (options.revision && options.consistency === "stale") {
        throw new KvError("future-revision", "behind");
      }
      return kv.range(keys, options);
    };
    expect(await valuesOf({ range }, { consistency: "stale" })).toEqual(["old", "old"]);
  });
});
