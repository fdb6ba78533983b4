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

it.each([
  [{}, "orders/1", '"orders/1" in store "kv" was deleted'],
  [{ allowOverwrites: true, allowDeletes: false }, "orders/1", "was deleted"],
  [{ allowDeletes: true }, "orders/1", "rice"],
  [{ allowOverwrites: true }, "orders/1", "rice"],
  [{}, "orders/1/status", "rice"],
])(
  "a source with %j, after %s was deleted and a skipped key overwritten: %s",
  async (options, deleted, outcome) => {
    await using store = await startLocalKv();
    const kv = await store.client();
    await kv.put("orders/1", "soup");
    for (const state of ["placed", "paid"]) await kv.put("orders/1/status", state);
    await kv.delete(deleted);
    await kv.put("orders/2", "rice");
    const decode = ({ key, value }) => (utf8(key).endsWith("/status") ? undefined : utf8(value));
    const source = kvSource({ stores: { kv }, prefix: "orders/", decode, ...options });
    expect(await firstAfter(source, 2).catch(({ message }) => message)).toContain(outcome);
  },
);

it.each([
  [{}, '"orders/1" in store "kv" was overwritten'],
  [{ allowDeletes: true }, '"orders/1" in store "kv" was overwritten'],
  [{ allowOverwrites: true, allowDeletes: false }, "rice"],
])(
  "a source with %j, after a record was overwritten with a value that it skips: %s",
  async (options, outcome) => {
    await using store = await startLocalKv();
    const kv = await store.client();
    for (const value of ["soup", "void"]) await kv.put("orders/1", value);
    await kv.put("orders/2", "rice");
    const decode = ({ value }) => (utf8(value) === "void" ? undefined : utf8(value));
    const source = kvSource({ stores: { kv }, prefix: "orders/", decode, ...options });
    expect(await firstAfter(source, 2).catch(({ message }) => message)).toContain(outcome);
  },
);

async function firstAfter(source, revision) {
  const { signal } = new AbortController();
  const context = { subtask: 0, subtasks: 1, positions: new Map([["kv", revision]]), signal };
  for await (const { records } of source.open(context)) if (records.length > 0) return records[0];
}
