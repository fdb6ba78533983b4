import { expect, it } from "vitest";
import { clusterTarget } from "../sim/cluster-run.ts";

// The operator's sequence creates each situation, so the runs need no faults, and any seed will do.
it.each([
  [
    "a node starts an added store although all other nodes in its cluster file have left",
    "multi-raft",
    "restarts after all known nodes have left",
  ],
  [
    "an empty replica of an added store votes after a restart, although an initial voter has left",
    "paxos",
    "restarts of an empty replica after an initial voter has left",
  ],
  [
    "a join can be cancelled after it has taken the vote of a dead node",
    "raft",
    "cancelled replacements of a dead node",
  ],
  ...(["multi-raft", "raft", "paxos"] as const).map((replication) => [
    `the status is right about the majority while a replacement waits on ${replication}`,
    replication,
    "replacements that wait for the new machine",
  ]),
  ...(["multi-raft", "raft", "paxos"] as const).map((replication) => [
    `a join can be cancelled while the new node leads a log on ${replication}`,
    replication,
    "cancelled joins of a leader",
  ]),
] as const)("%s", async (_title, replication, opening) => {
  const target = clusterTarget("replaced-members", [replication], opening);
  const { failure, coverage } = await target.run(1, { mode: "safety", only: [] });
  expect(failure).toBeUndefined();
  expect(coverage[opening]).toBe(1);
});
