import type { MutantsOfTarget } from "@quorate/sim";

const RULES = "packages/paxos/src/core/admission-rules.ts";
const CLUSTER_RULES = "packages/paxos/src/core/cluster-rules.ts";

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
    {
      bug: "nodes with different cluster IDs accept each other",
      file: CLUSTER_RULES,
      original: "return clusterId !== peer.clusterId;",
      planted: "return false;",
    },
    {
      bug: "another cluster's data without an ID is accepted",
      file: CLUSTER_RULES,
      original: 'peer.testimony && peer.testimony === "objects"',
      planted: "false",
    },
    {
      bug: "a node exchanges messages with a peer of another cluster",
      file: "packages/paxos/src/driver/admission.ts",
      original: 'state === "same" ||',
      planted: "state ||",
    },
  ],
};

export default mutants;
