// One machine of a file system: a metadata replica, a storage node and a WebHDFS server.
//   node machine.mjs n1 n1=127.0.0.1:7001,n2=127.0.0.1:7002,n3=127.0.0.1:7003 9870
// Across real machines, set the transport's `tls` option.
import { createFileSystem, createStorageNode } from "quorate/file-system";
import { serveWebHdfs } from "quorate/file-system/webhdfs";
import { createKvClient, KvStateMachine, serveKv } from "quorate/kv";
import { createRaftNode } from "quorate/raft";
import { leaveRoomForBuffers } from "quorate/runtime/heap";
import { createTcpTransport } from "quorate/transport/tcp";

leaveRoomForBuffers();

const [nodeId, list, port, deadAfterMs = 60_000] = process.argv.slice(2);
const peers = {};
for (const [name, host, at] of list.split(",").map((each) => each.split(/[=:]/)))
  peers[name] = { host, port: Number(at) };
const nodes = Object.keys(peers);
const transport = createTcpTransport({ nodeId, clusterId: "files", listen: peers[nodeId], peers });
await transport.start();

const machine = new KvStateMachine({ keepRevisions: 1_000 });
const raft = createRaftNode(
  { voters: nodes, directory: `${nodeId}/names` },
  { transport, machine },
);
serveKv(raft, transport);
await raft.start();

const dependencies = { kv: createKvClient({ nodes }, { transport }), transport };
await createStorageNode(
  { directory: `${nodeId}/blocks`, deadAfterMs: Number(deadAfterMs) },
  dependencies,
).start();
const { url } = await serveWebHdfs(createFileSystem({}, dependencies), { port: Number(port) });
console.log(`files are at ${url}`);
