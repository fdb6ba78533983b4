import { connectKv } from "@quorate/kv";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, TransportError } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { createFileSystem, startFileSystemNode } from "../src/index.ts";
import { bytesOf } from "./fixtures.ts";

const CONTENT = bytesOf(50_000);

/** Like TCP, it reaches only the peers that it was given. */
function withPeers(transport) {
  const peers = new Set();
  return {
    nodeId: transport.nodeId,
    addPeer: (id) => peers.add(id),
    request: (to, ...rest) =>
      peers.has(to)
        ? transport.request(to, ...rest)
        : Promise.reject(new TransportError("unknown-peer", to)),
  };
}

it("a running client reads and writes all files while every node is replaced", async () => {
  const clock = new VirtualClock();
  const network = createMemoryNetwork({}, { clock });
  const run = (promise) => clock.until(promise);
  const options = { copies: 1, blockBytes: 10_000 };
  const start = async (listen, more) => {
    const node = await startFileSystemNode(
      { directory: "/data", listen, ...options, ...more },
      { clock, fileSystem: new MemoryFileSystem(), createTransport: (id) => network.transport(id) },
    );
    onTestFinished(() => run(node.stop()));
    await node.ready();
    return node;
  };
  let node = await run(start("n0:1"));
  const transport = network.transport("client");
  const kv = await run(connectKv(node.address, { clock, createTransport: () => transport }));
  onTestFinished(() => run(kv.stop()));
  const client = createFileSystem(options, { kv, clock, transport: withPeers(transport) });
  for (let round = 1; round <= 3; round++) {
    await run(client.writeFile(`/${round}`, CONTENT));
    const next = await run(start(`n${round}:1`, { join: node.address }));
    await run(next.files.drain(node.address));
    await run(node.leave());
    node = next;
    for (let at = 1; at <= round; at++) {
      expect(Buffer.compare(await run(client.readFile(`/${at}`)), CONTENT)).toBe(0);
    }
    expect(await run(client.health())).toMatchObject({ missing: 0, underReplicated: 0 });
  }
});
