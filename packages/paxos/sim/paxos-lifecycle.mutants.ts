import type { MutantsOfTarget } from "@quorate/sim";

const MEMBER = "packages/replication/src/member";
/** A node checks the era of an offer, and also enters it on receipt. One patch spans both guards. */
const BETWEEN_ERA_GUARDS = `
    const skipsConfiguration = acceptor.hasConfigurationIn(acceptor.decided, last.index);
    // An unused node requests no pre-vote, so it takes the round from the snapshot.
    if (skipsConfiguration && !isUnused && !acceptor.hasStoredRound(term)) return false;
    return last.index > acceptor.decided && acceptor.knowsConfigurationsUpTo(last.index);
  }

  snapshotDeclined(from: string): void {
    if (from === this.#member.leader) this.#member.sendAccepted(from);
  }

  snapshotReceived(from: string, term: number, last: LogPosition): void {
    const { acceptor, leader, isUnused } = this.#member;
    `;

const mutants: MutantsOfTarget = {
  target: "paxos-lifecycle",
  maxSeeds: 120,
  mutants: [
    {
      bug: "an empty majority creates a cluster while a peer is unreachable",
      file: `${MEMBER}/first-start.ts`,
      original: "unseen.length === 0 ||",
      planted: "unseen.length < peers.length / 2 ||",
    },
    {
      bug: "a node with a replaced volume never regains its vote",
      file: `${MEMBER}/lifecycle.ts`,
      original: "if (this.isJoining) return this.#completeJoin();",
      planted: "if (this.isJoining) return;",
    },
    {
      bug: "a join that its node abandoned still removes that node later",
      file: `${MEMBER}/serve-changes.ts`,
      // This removes both safeguards: the request's signal, and the check of the term.
      original:
        "{ timeoutMs, signal });\n" +
        "      // A read outlasts an election. The sender may have been replaced by a node with its data.\n" +
        "      if (log.status().term !== term)",
      planted: "{ timeoutMs });\nsignal = new AbortController().signal;\nif (false)",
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
      bug: "an empty node takes a recovered cluster's snapshot before it has entered that era",
      file: "packages/paxos/src/log/core/log-core.ts",
      original: `if (isOfLaterEra(term, acceptor.promised.round)) return false;${BETWEEN_ERA_GUARDS}if (isUnused)`,
      planted: `${BETWEEN_ERA_GUARDS}if (isUnused && !isOfLaterEra(term, 0))`,
    },
  ],
};

export default mutants;
