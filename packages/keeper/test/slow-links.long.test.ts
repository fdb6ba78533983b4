import { startKeeper } from "../src/index.ts";
import { pause } from "@quorate/runtime";
import { addressOf, withAddresses } from "@quorate/test-kit/address-transport";
import { expect } from "vitest";
import { create, RawClient } from "./raw-client.ts";
import { type Lab, slowLinkCases } from "@quorate/test-kit/slow-link-cases";

const names = ["a", "b", "c"];

/** Each client is on the machine of its node. The first two use followers. */
async function start(lab: Lab, timeoutMs = 10_000) {
  const peers = names.map(addressOf);
  const nodes = await Promise.all(
    names.map(async (name) => {
      const { transport, ...rest } = await lab.process(name);
      return startKeeper(
        { directory: "/data", port: 0, listen: addressOf(name), peers },
        { ...rest, createTransport: () => withAddresses(transport) },
      );
    }),
  );
  lab.defer(() => Promise.all(nodes.map((node) => node.stop())));
  while (!nodes.every((node) => node.health().isCaughtUp)) await pause(lab.clock, 100);
  const leader = nodes.findIndex((node) => node.log.status().role === "leader");
  const clients = await Promise.all(
    [1, 2, 0].map((at) => RawClient.open(nodes[(leader + at) % nodes.length].port, { timeoutMs })),
  );
  const write = async (path, size, client = 0) =>
    expect((await clients[client].call(create(path, "x".repeat(size)))).status).toBe(0);
  return { write, leader: names[leader] };
}

function writes(count, size, nodes = 1) {
  return {
    name: `${count} × ${size} bytes through ${nodes} of three nodes`,
    bytes: 3 * count * size,
    async prepare(lab) {
      // A renewal waits behind the batch of each writing node.
      const { write } = await start(lab, nodes * 10_000);
      return () =>
        Promise.all(Array.from({ length: count }, (_, at) => write(`/${at}`, size, at % nodes)));
    },
  };
}

slowLinkCases({
  transfers: [writes(10, 1_048_000), writes(60, 200_000, 3)],
  freezes: [
    {
      name: "a large write",
      withinMs: 2_000,
      async prepare(lab) {
        const { write, leader } = await start(lab);
        lab.freeze(leader);
        return () => write("/large", 500_000);
      },
    },
  ],
});
