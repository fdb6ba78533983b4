import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { connectKv, startKvNode } from "../src/index.ts";

const quotaBytes = 100_000;
const LARGE = "x".repeat(2_000);
const peers = ["a:1", "b:1", "c:1"];

async function startCluster(options) {
  const clock = new VirtualClock();
  const random = seededRandom("history");
  const network = createMemoryNetwork({ latencyMs: { min: 1, max: 5 } }, { clock, random });
  const createTransport = (address = "client") => network.transport(address);
  const shared = { clock, random, fileSystem: new MemoryFileSystem(), createTransport };
  const start = (listen, at) =>
    startKvNode({ directory: `/${at}`, listen, peers, quotaBytes, ...options }, shared);
  const nodes = await clock.until(Promise.all(peers.map(start)));
  await clock.until(nodes[0].log.read(() => {}));
  const kv = await clock.until(connectKv(peers, { clock, random, createTransport }));
  onTestFinished(async () => {
    for (const each of [kv, ...nodes]) await clock.until(each.stop());
  });
  return {
    nodes,
    /** Returns the distinct outcomes. */
    put: async (count, keyOf, value) => {
      const outcomes = new Set();
      for (let at = 0; at < count; at++) {
        const { kind, reason } = await clock.until(kv.put(keyOf(at), value));
        outcomes.add(reason ?? kind);
      }
      await clock.advance(1_000);
      return [...outcomes];
    },
    restartAll: async () => {
      for (const node of nodes) await clock.until(node.stop());
      nodes.splice(0, 3, ...(await clock.until(Promise.all(peers.map(start)))));
    },
  };
}

describe.each([
  ["Raft", raftConsensus],
  ["Paxos", paxosConsensus],
])("history on %s", (_, consensus) => {
  it("never fills the quota, even after many small writes and with frequent restarts", async () => {
    const { nodes, put, restartAll } = await startCluster({
      consensus,
      log: { snapshotAfterBytes: 1 },
    });
    expect(await put(20, (at) => `live/${at}`, LARGE)).toEqual(["committed"]);
    expect(await put(200, () => "small", "")).toEqual(["committed"]);
    expect(await put(100, () => "large", LARGE)).toEqual(["committed"]);
    for (let restart = 0; restart < 10; restart++) {
      await restartAll();
      expect(await put(5, () => "large", LARGE)).toEqual(["committed"]);
    }
    const machines = nodes.map(({ log }) => log.machine);
    expect(new Set(machines.map((machine) => machine.hash())).size).toBe(1);
    expect(machines[0].revision - machines[0].compactRevision).toBeGreaterThanOrEqual(5);
  });
});

it("retains all history below three quarters of the quota", async () => {
  const { nodes, put } = await startCluster({});
  await put(36, () => "large", LARGE);
  expect(nodes[0].log.machine.compactRevision).toBe(0);
});

it("retains all history with `keepRevisions: 0`, and explains a full store", async () => {
  const { nodes, put } = await startCluster({ keepRevisions: 0 });
  expect(await put(50, () => "large", LARGE)).toEqual(["committed", "no-space"]);
  expect(nodes[0].log.machine.compactRevision).toBe(0);
  expect(nodes[0].explain()).toEqual([expect.stringMatching(/^the store is full.*disarm/)]);
});
