import { expect, it } from "vitest";
import { range } from "../src/index.ts";
import { startLocalKv } from "../src/local/index.ts";

it("a client refuses a transaction that is nested 100,000 deep by name", async () => {
  await using store = await startLocalKv();
  const kv = await store.client();
  let nested = range("k");
  for (let depth = 0; depth < 100_000; depth++) {
    nested = { kind: "transaction", compares: [], success: [nested], failure: [] };
  }
  expect(await kv.transaction(nested)).toEqual({ kind: "rejected", reason: "too-many-operations" });
  await expect(kv.read(nested)).rejects.toMatchObject({ code: "too-many-operations" });
});
