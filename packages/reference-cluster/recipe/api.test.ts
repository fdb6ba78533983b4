// Tests handlers without a cluster: `api.request` calls one, with a store in memory as `c.env`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { startLocalKv } from "quorate/kv/local";
import { api } from "./api.ts";
import { shardOf } from "./routing.ts";

await test("a late duplicate undoes neither a cancellation nor a new booking", async (t) => {
  const store = await startLocalKv();
  t.after(() => store.stop());
  const env = { stores: { [shardOf("ritz")]: await store.client() } };
  const status = async (method: string, path: string) =>
    (await api.request(path, { method }, env)).status;

  assert.equal(await status("PUT", "/book/ritz/101/ada"), 200);
  assert.equal(await status("DELETE", "/book/ritz/101/ada"), 200);
  assert.equal(await status("PUT", "/book/ritz/101/ada"), 410); // A duplicate.
  assert.equal(await status("PUT", "/book/ritz/101/ada/2"), 200);
  assert.equal(await status("DELETE", "/book/ritz/101/ada"), 200); // A duplicate.
  assert.equal(await status("PUT", "/book/ritz/101/bob"), 409);
});
