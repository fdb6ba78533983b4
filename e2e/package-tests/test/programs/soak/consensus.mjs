import assert from "node:assert/strict";
import * as paxosPackage from "@quorate/paxos";
import { createRegisterNode, LogRegisterStorage } from "@quorate/paxos/register";
import * as raftPackage from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { committed, namesOf, signal, SMALL_LOG, until } from "./steps.mjs";

export const raft = () => replicated(raftPackage);
export const paxos = () => replicated(paxosPackage);

/** Keys and listeners come and go on three nodes. */
async function replicated({ replicate }) {
  const nodes = [];
  for (const directory of ["ada", "bob", "cyd"]) {
    const node = await replicate({
      directory,
      listen: "127.0.0.1:0",
      join: nodes[0]?.address,
      log: SMALL_LOG,
      timeoutMs: 60_000,
      state: { keys: new Set() },
      actions: {
        add: (state, key) => void state.keys.add(key),
        remove: (state, key) => state.keys.delete(key),
      },
    });
    await node.ready();
    nodes.push(node);
  }
  return {
    async cycle(id) {
      const node = nodes[id % nodes.length];
      const unsubscribe = node.onChange(() => {});
      await Promise.all(namesOf(id, 10).map((key) => node.actions.add(key)));
      await Promise.all(namesOf(id, 10).map((key) => node.actions.remove(key)));
      assert.equal(await node.read((state) => state.keys.size, { signal }), 0);
      unsubscribe();
    },
  };
}

/** Clients come and go. They only read, because a node remembers the last 10,000 that wrote. */
export async function clients() {
  const node = await raftPackage.replicate({
    directory: "ada",
    listen: "127.0.0.1:0",
    serveClients: true,
    state: { total: 0 },
    actions: { add: (state) => ++state.total },
    queries: { total: (state) => state.total },
  });
  await node.ready();
  return {
    async cycle() {
      const client = await raftPackage.connect({ nodes: node.address, timeoutMs: 60_000 });
      assert.equal(await client.queries.total(), 0);
      await client.stop();
    },
  };
}

/** Groups come and go on two hosts. */
export async function groups() {
  const voters = ["ada", "bob"];
  const hosts = await onNetwork(voters, (transport) =>
    raftPackage.RaftHost.open({ directory: transport.nodeId }, { transport }),
  );
  const machine = {
    apply: (entries) => entries.map(() => new Uint8Array()),
    async *snapshot() {},
    async restore() {},
  };
  async function churn(group) {
    const nodes = hosts.map((host) => host.createNode({ group, voters }, machine));
    await Promise.all(nodes.map((node) => node.start()));
    const propose = () => nodes[0].propose(new Uint8Array(65_536), { forward: true });
    await until(async () => (await propose()).kind === "committed");
    await Promise.all(hosts.map((host) => host.deleteGroup(group)));
  }
  return { cycle: (id) => Promise.all(namesOf(id, 30).map(churn)) };
}

/** Keys come and go, and one large value is overwritten. */
export async function register() {
  const members = ["ada", "bob", "cyd"];
  const limits = { collectAfterMs: 50, maxPromisedKeys: 20, cacheBytes: 65_536, timeoutMs: 60_000 };
  const nodes = await onNetwork(members, async (transport) => {
    const { nodeId } = transport;
    const own = { members, directory: nodeId };
    const storage = new LogRegisterStorage({ ...own, nodeId, segmentBytes: 65_536 });
    const node = createRegisterNode({ ...own, ...limits }, { transport, storage });
    await node.start();
    return node;
  });
  return {
    async cycle(id) {
      const node = nodes[id % nodes.length];
      await committed(node.set("large", new Uint8Array(16_384), { signal }));
      await Promise.all(namesOf(id, 20).map((key) => committed(node.set(key, Uint8Array.of(1)))));
      await Promise.all(namesOf(id, 20).map((key) => committed(node.delete(key))));
    },
    settle: () => until(() => nodes.every((node) => node.metrics().keysToCollect === 0)),
    onServer: () => Math.max(...nodes.map((node) => node.metrics().keysOnDisk)),
  };
}

async function onNetwork(names, start) {
  const network = createMemoryNetwork();
  const transports = names.map((name) => network.transport(name));
  for (const transport of transports) await transport.start();
  return Promise.all(transports.map(start));
}
