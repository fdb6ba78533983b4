import type { MutantsOfTarget } from "@quorate/sim";

const CORE = "packages/raft/src/core";

const mutants: MutantsOfTarget = {
  target: "raft-late",
  maxSeeds: 40_000,
  mutants: [
    {
      bug: "a durable machine applies entries before they are on its node's disk",
      file: `${CORE}/raft-core.ts`,
      original: "this.#hasDurableMachine = true;",
      planted: "",
    },
    {
      bug: "a reply of an earlier term counts in the current one",
      file: `${CORE}/raft-core.ts`,
      original: "} else if (message.term < this.#server.term) {",
      planted: `} else if (message.term < this.#server.term && message.type !== "append-accepted") {`,
    },
    {
      bug: "a vote of an earlier term counts in the current one",
      file: `${CORE}/raft-core.ts`,
      original: "} else if (message.term < this.#server.term) {",
      planted: `} else if (message.term < this.#server.term && message.type !== "vote-granted") {`,
    },
  ],
};

export default mutants;
