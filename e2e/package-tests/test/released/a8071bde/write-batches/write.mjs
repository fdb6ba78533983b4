// Writes the directory `stored`: three single nodes that have applied a batch of writes, in the
// log, in a snapshot and on LMDB.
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
  // These change nothing, and end when the client has the permit for batches.
  for (let isBatch = false; !isBatch;) {
    const [one, other] = await Promise.all([kv.delete("absent"), kv.delete("absent")]);
    isBatch = one.index === other.index;
  }
  const outcomes = await Promise.all([
    kv.put("soups", "first"),
    kv.put("salads", "rejected", { lease: 7 }),
    kv.put("pies", "deleted"),
    kv.put("soups", "second"),
    kv.delete("pies"),
  ]);
  assert.equal(outcomes[0].index, outcomes[4].index);
  if (name === "snapshot") await node.log.takeSnapshot();
  await kv.stop();
  await node.stop();
  await engine?.close();
}
