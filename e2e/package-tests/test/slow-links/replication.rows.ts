import { raftConsensus } from "@quorate/raft";
import { connect } from "@quorate/replication/replicate";
import { replicateWith } from "@quorate/replication/replicate/internal";
import { addressOf, withAddresses } from "@quorate/test-kit/address-transport";
import { expect } from "vitest";
import type { Lab, Rows } from "@quorate/test-kit/slow-link-cases";

const actions = { upload: (state, bytes) => (state.bytes += bytes.length) };

async function start(lab: Lab, names) {
  const dependencies = async (name) => {
    const { transport, ...rest } = await lab.process(name);
    return { ...rest, createTransport: () => withAddresses(transport) };
  };
  const peers = names.map(addressOf);
  const common = {
    directory: "/data",
    peers,
    serveClients: { maxRequestBytes: 2 ** 23 },
    state: { bytes: 0 },
    actions,
  };
  const nodes = await Promise.all(
    names.map(async (name) =>
      replicateWith(
        raftConsensus,
        { ...common, listen: addressOf(name) },
        await dependencies(name),
      ),
    ),
  );
  lab.defer(() => Promise.all(nodes.map((node) => node.stop())));
  await Promise.all(nodes.map((node) => node.ready()));
  const { fileSystem: _, ...ofClient } = await dependencies("client");
  const client = await connect({ nodes: peers, timeoutMs: 120_000 }, ofClient);
  lab.defer(() => client.stop());
  await client.actions.upload("");
  return { client, leader: names[nodes.findIndex((node) => node.status().isLeader)] };
}

function uploads(count, size) {
  return {
    name: `${count} × ${size} bytes from a client to three nodes`,
    bytes: 3 * count * size,
    async prepare(lab) {
      const { client } = await start(lab, ["a", "b", "c"]);
      return async () => {
        const calls = Array.from({ length: count }, () => client.actions.upload("x".repeat(size)));
        expect((await Promise.all(calls)).at(-1)).toBe(count * size);
      };
    },
  };
}

export const rows: Rows = {
  transfers: [uploads(1, 8_000_000), uploads(12, 900_000)],
  freezes: [
    {
      name: "a call",
      withinMs: 3_000,
      async prepare(lab) {
        const { client, leader } = await start(lab, ["a", "b", "c"]);
        return async () => {
          lab.freeze(leader);
          expect(await client.actions.upload("x".repeat(20_000))).toBe(20_000);
        };
      },
    },
  ],
};
