// Writes the directory `stored`: a Raft node whose hard state has the ID of its log, and whose LMDB
// state has the storage ID of that log.
import { startKvNode, connectKv } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { createMemoryNetwork } from "@quorate/transport";

const network = createMemoryNetwork();
const engine = LmdbEngine.open("stored/state");
const node = await startKvNode(
  { directory: "stored/log", listen: "kv:7000" },
  { engine, createTransport: (address) => network.transport(address) },
);
const kv = await connectKv(
  { nodes: "kv:7000" },
  { createTransport: () => network.transport("client") },
);
await kv.put("before", "the snapshot");
await node.log.takeSnapshot();
await kv.put("after", "the snapshot");
await kv.stop();
await node.stop();
await engine.close();
