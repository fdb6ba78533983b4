// Writes the directory `stored`: three single nodes whose store enforces a lock, in the log, in a
// snapshot and on LMDB.
import assert from "node:assert/strict";
import { connectKv, startKvNode } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { createMemoryNetwork } from "@quorate/transport";

for (const name of ["log", "snapshot", "lmdb"]) {
  const network = createMemoryNetwork();
  const createTransport = (address = "client") => network.transport(address);
  const engine = name === "lmdb" ? LmdbEngine.open("stored/state") : undefined;
  const options = { directory: `stored/${name}`, listen: "a:1" };
  const node = await startKvNode(options, { engine, createTransport });
  const kv = await connectKv({ nodes: ["a:1"], timeoutMs: 60_000 }, { createTransport });
  await kv.put("soups", "accepted");
  await kv.put("transactions/locks/soups", "quorate/shop/t1/stock");
  // The lock rejects this write, which is nevertheless in the log.
  assert.equal((await kv.put("soups", "rejected")).reason, "conflict");
  if (name === "snapshot") await node.log.takeSnapshot();
  await kv.stop();
  await node.stop();
  await engine?.close();
}
