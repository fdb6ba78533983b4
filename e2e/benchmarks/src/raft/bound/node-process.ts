/**
 * A node of the least that a replicated log can do in Node.js: one buffer per batch, sent over plain
 * sockets and synced. It has no elections, retries, deadlines or recovery, so it is a bound and not
 * a peer. The transport carries only the benchmark's own requests.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { createTcpTransport } from "@quorate/transport/tcp";
import { serveLeaderLoad } from "../../cluster/leader-load.ts";
import type { NodeArguments } from "../../cluster/process-cluster.ts";
import { FixedLeader, follow } from "./roles.ts";

const HOST = "127.0.0.1";

const { nodeId, peers, directory } = JSON.parse(process.argv[2]!) as NodeArguments;
const [leaderId, ...followerIds] = Object.keys(peers);
const listen = { port: peers[nodeId]!.port };
const transport = createTcpTransport({ nodeId, clusterId: "bench", listen, peers });

async function lead(): Promise<void> {
  const sockets = followerIds.map(async (id) => {
    const port = await transport.request(id, "bound/listen", new Uint8Array(0));
    return connect({ host: HOST, port: Number(new TextDecoder().decode(port)), noDelay: true });
  });
  const leader = new FixedLeader(directory, await Promise.all(sockets));
  serveLeaderLoad(transport, () => [leader]);
}

transport.onRequest("bound/listen", async () => {
  const server = createServer({ noDelay: true }, (socket) => follow(directory, socket));
  await once(server.listen(0, HOST), "listening");
  return new TextEncoder().encode(String((server.address() as AddressInfo).port));
});
// The benchmark sends this request once, when all three processes are running.
transport.onRequest("bench/leader", async () => {
  if (nodeId === leaderId) await lead();
  return new TextEncoder().encode(leaderId);
});
await transport.start();
process.send?.("ready");
