import type { MutantsOfTarget } from "@quorate/sim";

const REPLICATE = "packages/replication/src/replicate";

const mutants: MutantsOfTarget = {
  target: "raft-history",
  maxSeeds: 60,
  mutants: [
    {
      bug: "a reader that resumes within a round skips its remaining calls",
      file: `${REPLICATE}/archive/feed.ts`,
      original: "(ordinal < LAST ? mark >= own : mark > own)",
      planted: "mark > own",
    },
    {
      bug: "a replay applies a whole round for a position within it",
      file: `${REPLICATE}/archive/replay.ts`,
      original: "if (ordinal > upTo) return;",
      planted: "",
    },
    {
      bug: "the records continue across a snapshot that the node has received",
      file: `${REPLICATE}/archive/recent-records.ts`,
      original: "transferId === undefined && this.#restart(replica.mark)",
      planted:
        "transferId === undefined && this.#records.length === 0 && this.#restart(replica.mark)",
    },
    {
      bug: "a restore from a backup keeps the epoch",
      file: `${REPLICATE}/transfer/state-sync.ts`,
      original: "nextEpoch(lastEpoch, this.#parts.peers.timeMs)",
      planted: "lastEpoch",
    },
  ],
};

export default mutants;
