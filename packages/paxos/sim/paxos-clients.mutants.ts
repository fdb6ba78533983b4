import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "paxos-clients",
  maxSeeds: 200,
  mutants: [
    {
      bug: "a snapshot's timers are not restored",
      file: "packages/replication/src/replicate/replica/replica.ts",
      original: "this.#timers = new Timers(this.#program, timers);",
      planted: "",
    },
    {
      bug: "a client stays on a node that is slower than its timeout",
      file: "packages/replication/src/replicate/client/client-calls.ts",
      original: "link.leave(pending.node);",
      planted: "",
    },
  ],
};

export default mutants;
