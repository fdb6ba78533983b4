import assert from "node:assert/strict";
import { createTcpTransport } from "@quorate/transport/tcp";
import { namesOf, signal } from "./steps.mjs";

/** Clients and protocols come and go. Every other client is also added and removed as a peer. */
export async function peers() {
  const common = { clusterId: "soak", listen: { host: "127.0.0.1", port: 0 } };
  const server = createTcpTransport({ ...common, nodeId: "server" });
  await server.start();
  return {
    async cycle(id) {
      const nodeId = `client-${id}`;
      const client = createTcpTransport({ ...common, nodeId, peers: { server: server.address } });
      await client.start();
      for (const protocol of namesOf(id, 3)) {
        const unsubscribe = server.onRequest(protocol, () => Uint8Array.of(7));
        const options = { signal, timeoutMs: 60_000 };
        const [reply] = await client.request("server", protocol, Uint8Array.of(1), options);
        assert.equal(reply, 7);
        unsubscribe();
      }
      if (id % 2) server.addPeer(nodeId, client.address);
      await client.stop();
      if (id % 2) server.removePeer(nodeId);
    },
  };
}
