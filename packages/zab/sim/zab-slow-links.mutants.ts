import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "zab-slow-links",
  maxSeeds: 140,
  mutants: [
    {
      bug: "a follower is silent while a frame arrives",
      file: "packages/zab/src/core/follower.ts",
      original: 'outbox.send(from, { type: "pong", epoch, round: 0 });',
      planted: "",
    },
    {
      bug: "other traffic keeps a stopped leader in office",
      file: "packages/replication/src/core/silence.ts",
      original: "this.#excusedMs = silentMs;",
      planted: "",
    },
    {
      bug: "the allowance applies to each frame instead of their total",
      file: "packages/replication/src/core/patience.ts",
      original: "debtMs += busyMs;",
      planted: "debtMs = forMs;",
    },
    {
      bug: "the allowance does not back off when all links are slow",
      file: "packages/replication/src/core/patience.ts",
      original: "this.#hasRunOut || wasLoaded ? BACK_OFF_FACTOR : 1;",
      planted: "1;",
    },
    {
      bug: "a leader that was deposed for its slow links runs again at once",
      file: "packages/zab/src/core/election.ts",
      original: "mayLead && !this.#givesWay",
      planted: "mayLead",
    },
  ],
};

export default mutants;
