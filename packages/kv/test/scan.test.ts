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
