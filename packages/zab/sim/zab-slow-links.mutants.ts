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
  ],
};

export default mutants;
