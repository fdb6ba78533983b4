import { expect, it } from "vitest";
import { utf8 } from "../../src/index.ts";
import { startLocalKv } from "../../src/local/index.ts";
import { kvSource } from "../../src/stream/index.ts";

it.each([0, 2])(
  "a source at position %i fails on an overwritten key, unless allowed",
  async (position) => {
    await using store = await startLocalKv();
    const kv = await store.client();
    for (const state of ["placed", "paid"]) await kv.put("orders/1", state);
    const first = async (options) => {
      const decode = ({ value }) => utf8(value);
      const source = kvSource({ stores: { kv }, prefix: "orders/", decode, ...options });
      const { signal } = new AbortController();
      const context = { subtask: 0, subtasks: 1, positions: new Map([["kv", position]]), signal };
      for await (const { records } of source.open(context)) if (records.length > 0) return records;
    };
    await expect(first({})).rejects.toThrow('"orders/1" in store "kv" was overwritten');
    expect(await first({ allowOverwrites: true })).toEqual(["paid"]);
  },
);
