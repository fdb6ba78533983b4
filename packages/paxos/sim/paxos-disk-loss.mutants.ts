import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "paxos-disk-loss",
  maxSeeds: 200,
  mutants: [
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
      bug: "an idle leader overlooks a follower that lost its last writes",
      file: "packages/paxos/src/log/core/leader.ts",
      original: "if (isStuck) this.followerSet.inquire(from, peer.progress);",
      planted: "",
    },
  ],
};

export default mutants;
