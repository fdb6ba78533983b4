// Starts the real cluster, with one node, in a temporary directory.
import assert from "node:assert/strict";
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { app } from "./app.ts";

await test("a new user is stored, and gets a welcome", { timeout: 120_000 }, async ({ signal }) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "app-"));
  const options = { directory: directory.path, port: 0, nodes: 1, instances: { api: 1 } };
  await using cluster = await app.start(options);
  const users = cluster.nodes.stores.get("users")!;

  const response = await fetch(`${cluster.url}/users/ada`, { method: "PUT" });
  assert.deepEqual(await response.json(), { name: "ada" });
  assert.equal(await users.getString("ada"), "signed up");
  while (!(await users.get("ada/welcome"))) await sleep(100, undefined, { signal });
});
