import type { MutantsOfTarget } from "@quorate/sim";

const CORE = "packages/paxos/src/log/core";

const mutants: MutantsOfTarget = {
  target: "paxos-changes",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a change counts a voter as reachable because it responded earlier",
      file: `${CORE}/reconfiguration.ts`,
      original: "promised, rounds) >= round;",
      planted: "promised, rounds) >= 0;",
    },
    {
      bug: "a wiped node is added with the progress and storage ID of its old data",
      file: `${CORE}/reconfiguration.ts`,
      original: "if (hasQuorum && haveResponded && areCaughtUp)",
      planted: "if (hasQuorum && areCaughtUp)",
    },
    {
      bug: "a wiped node that is added again is not asked for a new promise",
      file: `${CORE}/leader.ts`,
      original: "this.#phase1.cursorOf(node, configuration);",
      planted: "this.#phase1.cursorOf(node);",
    },
    {
      bug: "the leader does not replicate to learners",
      file: `${CORE}/peers.ts`,
      original: "for (const node of [...nodes, ...learners])",
      planted: "for (const node of nodes)",
    },
    {
      bug: "learners are lost in a restart or a snapshot",
      file: `${CORE}/configurations.ts`,
      original: "({ index, ...membershipOf(configuration) })",
      planted: "({ index, voters: configuration.voters })",
    },
  ],
};

export default mutants;
