import { integerBetween, pick } from "@quorate/runtime";
import type { SimulationTarget } from "@quorate/simulation";
import { CORE_COVERAGE, coreTarget } from "@quorate/test-kit/core-run";
import { bytes, textOf } from "@quorate/test-kit/explorer";
import { LogCoreCluster, type LogEnvelope } from "./scripted-log.ts";

/**
 * The log's core while voters and learners are added, removed and wiped, and proposals expire. At
 * the end, every node is healthy and is made a voter.
 */
const target: SimulationTarget = coreTarget<LogEnvelope>({
  name: "log-members",
  coverage: [
    ...CORE_COVERAGE.filter((name) => name !== "single-node clusters"),
    "changes in use",
    "nodes wiped",
    "leaders voted out",
    "handovers",
    "expired commands",
  ],
  sizes: [3, 4, 5],
  maySeparate: false,
  begin: ({ size, seed, random, cover }) => {
    const limits = {
      window: pick(random, [1, 2, 4, 16]),
      maxInflightMessages: integerBetween(random, 1, 4),
      maxAppendBytes: 40,
      maxLogBytesInMemory: pick(random.fork("memory"), [0, 50, 1_000_000]),
    };
    const initial = integerBetween(random, 1, size);
    const cluster = new LogCoreCluster(size, limits, seed, initial);
    const members = random.fork("members");
    let ended = 0;
    const change = (): void => {
      const leader = cluster.leaders[0];
      if (leader === undefined) return;
      const { nodes } = cluster.acceptor(leader).configurations.latest;
      const node = pick(members, cluster.voters);
      const chance = members.next();
      const force = members.next() < 0.5;
      if (chance < 0.1) cluster.reconfigure(leader, { voters: [node] }, force);
      else if (nodes.includes(node)) {
        if (nodes.length > 1) cluster.reconfigure(leader, { remove: node }, force);
      } else
        cluster.reconfigure(leader, chance < 0.3 ? { addLearner: node } : { add: node }, force);
    };
    const handOver = (): void => {
      const leader = cluster.leaders[0];
      if (leader === undefined) return;
      const isUrgent = members.next() < 0.5;
      if (cluster.act(leader, (core) => core.handOver(undefined, isUrgent))) cover("handovers");
    };
    // At most one node is wiped, and only if every configuration has a quorum without it.
    let mayWipe = initial >= 3 && members.next() < 0.5;
    const wipe = (id: string): void => {
      const { nodes } = cluster.acceptor(id).configurations.latest;
      const isSpare = cluster.voters.every((each) =>
        cluster
          .acceptor(each)
          .configurations.since(0)
          .every((c) => c.nodes.length >= 3),
      );
      if (!mayWipe || !isSpare || nodes.length < 3) return;
      mayWipe = false;
      cluster.wipe(id);
      cover("nodes wiped");
    };
    const expired = new Set<string>();
    const overload = (): void => {
      const leader = cluster.leaders[0];
      if (leader !== undefined && expireCommand(cluster, leader, expired))
        cover("expired commands");
    };
    return {
      cluster,
      // With a wiped voter, removing another one could lose the quorum.
      extra: [
        mayWipe ? { weight: 0.2, act: wipe } : { weight: pick(random, [1, 4, 12]), act: change },
        { weight: 1, act: handOver },
        { weight: 1, act: overload },
        { weight: 4, act: () => repeatPrepares(cluster) },
      ],
      look: (id) => {
        for (; ended < cluster.changesEnded.length; ended++) {
          if (cluster.changesEnded[ended]!.index !== undefined) cover("changes in use");
        }
        const { role, server } = cluster.core(id);
        if (role === "leader" && !server.isVoter) cover("leaders voted out");
      },
      settle: () => {
        cluster.run(400); // Lets a pending change finish.
        for (const voter of [...cluster.voters, ...cluster.voters]) {
          for (let tries = 0; tries < 20; tries++) {
            const leader = cluster.leaders.at(-1);
            const { storageIdentity } = cluster.core(voter).server;
            const { latest } = cluster.acceptor(leader ?? voter).configurations;
            if (leader !== undefined && latest.admits(voter, storageIdentity)) break;
            if (leader !== undefined) cluster.reconfigure(leader, { add: voter });
            for (let round = 0; round < 20; round++) {
              cluster.run(20);
              cluster.transferSnapshots(true);
            }
          }
        }
        cluster.run(400);
        if (cluster.history.applied.some((entry) => expired.has(textOf(entry)))) {
          throw new Error("an expired command was applied");
        }
      },
      commitIndexOf: (id) => cluster.acceptor(id).decided,
    };
  },
});

/** Delivers a late duplicate of the last prepare that each node was sent by its current leader. */
function repeatPrepares(cluster: LogCoreCluster): void {
  for (const id of cluster.voters) {
    const { leader } = cluster.core(id).server;
    if (leader === undefined || leader === id) continue;
    const prepare = cluster.sent.findLast(
      ({ from, to, message }) => from === leader && to === id && message.type === "prepare",
    );
    if (prepare) cluster.deliver(prepare);
  }
}

/** If the leader's window is full, lets a command expire in its queue. Returns whether it did. */
function expireCommand(cluster: LogCoreCluster, leader: string, expired: Set<string>): boolean {
  const { leadership, server } = cluster.core(leader);
  if (leadership!.lastIndex <= server.acceptor.log.lastIndex) return false;
  const text = `expired ${expired.size}`;
  const propose = (): unknown =>
    cluster.act(leader, (core) => core.propose(bytes(text), undefined, 1, true));
  if (typeof propose() !== "number") return false;
  expired.add(text);
  cluster.tick(leader, 2);
  if (typeof propose() === "number") throw new Error(`${leader} queued behind an expired command`);
  return true;
}

export default target;
