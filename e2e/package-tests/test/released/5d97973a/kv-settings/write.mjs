// Writes the directory `stored`: three single nodes whose store has recorded its settings, in the
// log, in a snapshot and on LMDB.
import { connectKv, startKvNode } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { createMemoryNetwork } from "@quorate/transport";

for (const name of ["log", "snapshot", "lmdb"]) {
  const network = createMemoryNetwork();
  const createTransport = (address = "client") => network.transport(address);
  const engine = name === "lmdb" ? LmdbEngine.open("stored/state") : undefined;
  const options = { directory: `stored/${name}`, listen: "a:1", quotaBytes: 500, keepRevisions: 7 };
  const node = await startKvNode(options, { engine, createTransport });
  const kv = await connectKv({ nodes: ["a:1"], timeoutMs: 60_000 }, { createTransport });
  // The quota rejects the first write, which is nevertheless in the log.
  console.log(await kv.put("rejected", "x".repeat(500)));
  console.log(await kv.configure({ quotaBytes: 5_000 }));
  console.log(await kv.put("accepted", "x".repeat(500)));
  if (name === "snapshot") await node.log.takeSnapshot();
  await kv.stop();
  await node.stop();
  await engine?.close();
}
