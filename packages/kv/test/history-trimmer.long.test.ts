import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import { describe, expect, it } from "vitest";
import { LARGE, startCluster } from "./quota-cluster.ts";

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
