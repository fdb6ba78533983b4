import { createTcpTransport, type TcpAddress } from "@quorate/transport/tcp";
import { createRegisterNode } from "../src/register/index.ts";

/* A register node. It reports its address to its parent, which sends it those of its peers. */

const [nodeId, directory, ...members] = process.argv.slice(2) as [string, string, ...string[]];
const listen = { host: "127.0.0.1", port: 0 };
const transport = createTcpTransport({ nodeId, clusterId: "drill", listen, peers: {} });
await transport.start();
// The cache holds all keys, which shortens the drill. A restarted node reads them from disk.
const node = createRegisterNode({ members, directory, cacheBytes: 2 ** 28 }, { transport });
await node.start();
transport.onRequest("metrics", () => Buffer.from(JSON.stringify(node.metrics())));
process.on("message", ([peer, address]: [string, TcpAddress]) => transport.addPeer(peer, address));
process.on("disconnect", () => process.exit());
process.send!(transport.address);
