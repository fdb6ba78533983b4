import { integerBetween, pick } from "@quorate/runtime";
import type { SimulationTarget } from "@quorate/simulation";
import { CORE_COVERAGE, coreTarget } from "@quorate/test-kit/core-run";
import { CoreCluster, type Envelope } from "./scripted-raft.ts";

/**
 * Simulates only the core, with membership changes and leadership transfers. At the end, all nodes
 * must be voters.
 */
const target: SimulationTarget = coreTarget<Envelope>({
  name: "raft-members",
  coverage: [
    ...CORE_COVERAGE.filter((name) => name !== "single-node clusters"),
    "changes in use",
    "changes undone",
    "leaders voted out",
    "handovers",
    "snapshots with members",
  ],
  sizes: [3, 4, 5],
  maySeparate: false,
  begin: ({ size, seed, random, cover }) => {
    const limits = {
      maxInflightMessages: integerBetween(random, 1, 4),
      maxAppendBytes: 40,
      maxLogBytesInMemory: pick(random.fork("memory"), [0, 50, 1_000_000]),
    };
    const initial = integerBetween(random, 1, size);
    const cluster = new CoreCluster(size, limits, seed, initial);
    const members = random.fork("members");
    const configured = new Map<string, number>();
    const change = (): void => {
      const leader = cluster.leaders[0];
      if (leader === undefined) return;
      const share = members.next();
      const voters = cluster.voters.filter(() => members.next() < share);
      if (voters.length > 0) cluster.reconfigure(leader, { voters });
    };
    const handOver = (): void => {
      const leader = cluster.leaders[0];
      if (leader === undefined) return;
      const isUrgent = members.next() < 0.5;
      if (cluster.act(leader, (core) => core.handOver(undefined, isUrgent))) cover("handovers");
    };
    return {
      cluster,
      extra: [
        { weight: pick(random, [1, 4, 12]), act: change },
        { weight: pick(random, [0, 1, 4]), act: handOver },
      ],
      look: (id) => {
        const { role, server } = cluster.core(id);
        const index = server.log.configured?.index ?? 0;
        if (index < (configured.get(id) ?? 0)) cover("changes undone");
        configured.set(id, index);
        if (role === "leader" && !server.isVoter) cover("leaders voted out");
        if (cluster.disk(id).members) cover("snapshots with members");
        const ended = cluster.changesEnded.splice(0);
        cover("changes in use", ended.filter((end) => end.index !== undefined).length);
      },
      settle: () => {
        for (let tries = 0; tries < 40; tries++) {
          const leader = cluster.leaders.at(-1);
          if (leader !== undefined) {
            const { voters, log, commitIndex } = cluster.core(leader).server;
            const isDecided = (log.configured?.index ?? 0) <= commitIndex && !voters.isJoint;
            if (voters.ids.length === size && isDecided) break;
            cluster.reconfigure(leader, { voters: cluster.voters });
          }
          for (let round = 0; round < 10; round++) {
            cluster.run(20);
            cluster.transferSnapshots(true);
          }
        }
        cluster.run(400);
      },
      commitIndexOf: (id) => cluster.core(id).server.commitIndex,
    };
  },
});

export default target;
