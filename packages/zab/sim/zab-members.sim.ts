import { integerBetween, pick } from "@quorate/runtime";
import type { SimulationTarget } from "@quorate/simulation";
import { CORE_COVERAGE, coreTarget } from "@quorate/test-kit/core-run";
import { CoreCluster, type Envelope } from "./scripted-zab.ts";

/** The core with membership changes and leadership transfers. At the end, all nodes must vote. */
const target: SimulationTarget = coreTarget<Envelope>({
  name: "zab-members",
  coverage: [
    ...CORE_COVERAGE.filter((name) => name !== "single-node clusters"),
    "changes committed",
    "handovers",
  ],
  sizes: [3, 4, 5],
  maySeparate: false,
  begin: ({ size, seed, random, cover }) => {
    const limits = { maxInflightMessages: integerBetween(random, 1, 4), maxAppendBytes: 40 };
    const cluster = new CoreCluster(size, limits, seed, integerBetween(random, 1, size));
    let changes = 0;
    const changeTo = (voters: readonly string[]): void => {
      for (const id of cluster.leaders)
        cluster.act(id, (core) => core.reconfigure(++changes, { voters }));
    };
    const changeAtRandom = (one: string): void => {
      const share = random.next();
      changeTo(cluster.voters.filter((id) => id === one || random.next() < share));
    };
    const handOver = (): void => {
      const isUrgent = random.next() < 0.5;
      for (const id of cluster.leaders) {
        if (cluster.act(id, (core) => core.handOver(undefined, isUrgent))) cover("handovers");
      }
    };
    const restore = (id: string, isRestoring: boolean): void =>
      cluster.act(id, (core) => core.restoring(isRestoring));
    // Almost any other message would depose an outdated leader before this one arrives.
    const handOverToOutdated = (): void => {
      const epochOf = (id: string): number => cluster.core(id).server.term;
      const [latest, outdated] = cluster.leaders.toSorted((a, b) => epochOf(b) - epochOf(a));
      if (!latest || !outdated || !cluster.act(latest, (core) => core.handOver(outdated, true)))
        return;
      const takeOver = cluster.network.pop()!;
      restore(outdated, random.next() < 0.5);
      cluster.deliver(takeOver);
    };
    const hasAllVoters = (id: string): boolean => {
      const { voters, log, commitIndex } = cluster.core(id).server;
      return voters.ids.length === size && !voters.isJoint && commitIndex === log.lastIndex;
    };
    return {
      cluster,
      extra: [
        { weight: pick(random, [1, 4, 12]), act: changeAtRandom },
        { weight: pick(random, [0, 1, 4]), act: handOver },
        { weight: pick(random, [0, 20]), act: handOverToOutdated },
        { weight: pick(random, [0, 4]), act: (id) => restore(id, random.next() < 0.5) },
      ],
      look: () => {
        const ended = cluster.changesEnded.splice(0);
        cover("changes committed", ended.filter(({ index }) => index !== undefined).length);
      },
      settle: () => {
        for (const id of cluster.voters) restore(id, false);
        cluster.run(400); // No node could lead while all were restoring.
        for (let round = 0; round < 400 && !cluster.voters.every(hasAllVoters); round++) {
          changeTo(cluster.voters);
          cluster.run(20);
          cluster.transferSnapshots(true);
        }
      },
      commitIndexOf: (id) => cluster.core(id).server.commitIndex,
    };
  },
});

export default target;
