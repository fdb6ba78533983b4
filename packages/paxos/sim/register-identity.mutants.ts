import type { MutantsOfTarget } from "@quorate/sim";

const RULES = "packages/paxos/src/core/admission-rules.ts";

const mutants: MutantsOfTarget = {
  target: "register-identity",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a new storage ID replaces the recorded one",
      file: RULES,
      original: "if (peers.has(peer)) return",
      planted: "if (peers.get(peer) === storageId) return",
    },
    {
      bug: "a node with bootstrap: true votes before a quorum has responded",
      file: RULES,
      original: "quorums.isPhase1Quorum(responders) && quorums.isPhase2Quorum(responders)",
      planted: "true",
    },
  ],
};

export default mutants;
