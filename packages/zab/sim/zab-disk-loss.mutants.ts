import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "zab-disk-loss",
  maxSeeds: 60,
  mutants: [
    {
      bug: "the snapshot of another cluster is restored",
      file: "packages/replication/src/driver/state-origin.ts",
      original: "if (found === undefined || found === clusterId) return;",
      planted: "if (found !== -1) return;",
    },
    {
      bug: "a durable state is trusted, whichever log it came from",
      file: "packages/replication/src/driver/state-origin.ts",
      original:
        'if (!position || (owner !== undefined && owner === identity.storageId)) return "own";',
      planted: 'if (!position || position.index >= 0) return "own";',
    },
    {
      bug: "a leader keeps the match index of a follower that lost its last writes",
      file: "packages/replication/src/core/follower-set.ts",
      original: "progress.forgetMatch();",
      planted: "",
    },
    {
      bug: "an empty node starts its log before its removal is committed",
      file: "packages/replication/src/driver/driven-log.ts",
      original: "position.index > this.status().commitIndex;",
      planted: "false;",
    },
  ],
};

export default mutants;
