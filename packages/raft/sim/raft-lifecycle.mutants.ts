import type { MutantsOfTarget } from "@quorate/sim";

const MEMBER = "packages/replication/src/member";

const mutants: MutantsOfTarget = {
  target: "raft-lifecycle",
  maxSeeds: 120,
  mutants: [
    {
      bug: "an empty majority creates a cluster while a peer is unreachable",
      file: `${MEMBER}/first-start.ts`,
      original: "unseen.length === 0 ||",
      planted: "unseen.length < peers.length / 2 ||",
    },
    {
      bug: "a node with a replaced volume joins while its former self is still a voter",
      file: `${MEMBER}/serve-changes.ts`,
      original: "if (isMember()) return apply({ remove: address });",
      planted: "if (index < 0) return apply({ remove: address });",
    },
    {
      bug: "empty nodes create a cluster although a member outside their peers has data",
      file: `${MEMBER}/first-start.ts`,
      original: "outside ?? decide(",
      planted: "decide(",
    },
    {
      bug: "an empty node takes the cluster ID of any sender",
      file: "packages/replication/src/identity/cluster-gate.ts",
      original: "(lastIndex > 0 || !voters.includes(from))",
      planted: "lastIndex > 0",
    },
    {
      bug: "another cluster confirms the removal of a node whose log has failed",
      file: `${MEMBER}/cluster-watch.ts`,
      original: "clusterId: this.#lastClusterId }",
      planted: "clusterId }",
    },
    {
      bug: "a forwarded proposal waits for a leader that was replaced",
      file: "packages/replication/src/driver/write/forwarding.ts",
      original: "this.#requests.leaderChanged(leader);",
      planted: "",
    },
    {
      bug: "a leader compacts the entries after the snapshot of a joining node",
      file: "packages/replication/src/driver/snapshot/snapshot-keeper.ts",
      original: "Math.max(catchUpEntries, neededEntries)",
      planted: "catchUpEntries",
    },
    {
      bug: "a recovered cluster polls only its members",
      file: `${MEMBER}/cluster-watch.ts`,
      original: "if (eraOf(status.term) > 0)",
      planted: "if (false)",
    },
  ],
};

export default mutants;
