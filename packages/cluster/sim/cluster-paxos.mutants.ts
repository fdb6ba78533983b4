import type { MutantsOfTarget } from "@quorate/sim";

const NODES = "packages/cluster/src/nodes";

const mutants: MutantsOfTarget = {
  target: "cluster-paxos",
  maxSeeds: 60,
  mutants: [
    {
      bug: "a repaired node starts as a node that has never run",
      file: `${NODES}/create-shard.ts`,
      original: "!hasJoined && (node.bootstrap || isNew)",
      planted: "hasJoined || node.bootstrap || isNew",
    },
    {
      bug: "an added store that is still empty does not restart as new",
      file: `${NODES}/machines/machine-node.ts`,
      original: "{ ...added, isNew: damages.length === 0 }",
      planted: "added",
    },
  ],
};

export default mutants;
