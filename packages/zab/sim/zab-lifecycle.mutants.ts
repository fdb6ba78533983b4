import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "zab-lifecycle",
  maxSeeds: 400,
  mutants: [
    {
      bug: "empty voters elect a survivor of a cluster that had no ID",
      file: "packages/replication/src/identity/cluster-gate.ts",
      original: "if (this.#id === undefined && this.#isOutsideNewCluster(from)) return;",
      planted: "",
    },
    {
      bug: "an empty majority creates a cluster while a peer is unreachable",
      file: "packages/replication/src/member/first-start.ts",
      original: "unseen.length === 0 ||",
      planted: "unseen.length < peers.length / 2 ||",
    },
    {
      bug: "a node with a replaced volume never regains its vote",
      file: "packages/replication/src/member/lifecycle.ts",
      original: "if (this.isJoining) return this.#completeJoin();",
      planted: "if (this.isJoining) return;",
    },
    {
      bug: "another cluster confirms the removal of a node that has no cluster ID yet",
      file: "packages/replication/src/member/cluster-watch.ts",
      original: "!this.#mayBeSecondCluster(views, newest.leader!) &&",
      planted: "",
    },
    {
      bug: "a node without a cluster ID accepts its removal while the members that it knows are down",
      file: "packages/replication/src/member/cluster-watch.ts",
      original: "if (peer === status.nodeId || known === undefined) return [];",
      planted: "if (known === undefined || !omitting.some(([name]) => name === peer)) return [];",
    },
  ],
};

export default mutants;
