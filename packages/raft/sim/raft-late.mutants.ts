import type { MutantsOfTarget } from "@quorate/sim";

const CORE = "packages/raft/src/core";

const mutants: MutantsOfTarget = {
  target: "raft-late",
  maxSeeds: 40_000,
  mutants: [
    {
      bug: "a durable machine applies an entry while its node's disk still has another one there",
      file: `${CORE}/follower.ts`,
      original: "persistence.guard(index);",
      planted: "",
    },
    {
      bug: "a durable machine passes a configuration that is not on its node's disk",
      file: `${CORE}/raft-core.ts`,
      original: "persistence.guard(log.configured?.index ?? 0);",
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
