import type { MutantsOfTarget } from "@quorate/sim";

const LOG = "packages/paxos/src/log/core";
const CORE = "packages/paxos/src/core";

const mutants: MutantsOfTarget = {
  target: "log-core",
  maxSeeds: 5_000,
  mutants: [
    {
      bug: "a follower that suspects its leader skips the pre-vote",
      file: "packages/paxos/src/log/core/log-core.ts",
      original: "this.#member.canLead) this.#preVote();",
      planted: "this.#member.canLead) this.#campaign();",
    },
    {
      bug: "a promise for an earlier ballot is counted",
      file: `${LOG}/phase1.ts`,
      original: "if (!isSameBallot(ballot, this.ballot)) return false;",
      planted: "",
    },
    {
      bug: "the entry of the lowest ballot is adopted instead of the highest",
      file: `${CORE}/proposal.ts`,
      original: "return compareBallots(b.ballot, a.ballot) > 0 ? b : a;",
      planted: "return compareBallots(b.ballot, a.ballot) < 0 ? b : a;",
    },
    {
      bug: "the first reported entry is adopted",
      file: `${LOG}/phase1.ts`,
      original: "higherProposal(this.#highest.get(slot), proposal)!",
      planted: "this.#highest.get(slot) ?? higherProposal(undefined, proposal)!",
    },
    {
      bug: "the entries in promises are ignored",
      file: `${LOG}/leader.ts`,
      original: 'recovered.push(maybeChosen ?? createEntry(this.#member.term, "noop"));',
      planted: 'recovered.push(createEntry(this.#member.term, "noop"));',
    },
    {
      bug: "an accept does not raise the promise",
      file: `${LOG}/acceptor.ts`,
      original: "if (!this.#raise(ballot)) return false;\n    for (",
      planted: "for (",
    },
    {
      bug: "a lower ballot is accepted after a promise",
      file: `${CORE}/acceptor-state.ts`,
      original: "if (order < 0) return undefined;",
      planted: "if (order < 0) return state;",
    },
    {
      bug: "a promise is not persisted",
      file: `${LOG}/acceptor.ts`,
      original: "    this.#recount();\n    this.#record();\n    this.#persistence.promise(",
      planted: "    this.#recount();\n    this.#persistence.promise(",
    },
    {
      bug: "responses are sent one write too early",
      file: "packages/replication/src/core/durability.ts",
      original: "findIndex(({ sequence }) => sequence > this.#proof.sequence)",
      planted: "findIndex(({ sequence }) => sequence > this.#proof.sequence + 1)",
    },
    {
      bug: "ballots are reused after a restart",
      file: `${LOG}/member.ts`,
      original: "    this.observe(recovered.promised);\n",
      planted: "",
    },
    {
      bug: "a leader without a responsive quorum does not step down",
      file: `${LOG}/leader.ts`,
      original:
        "return reachedByQuorum(configuration, acceptor.promised, active) === 1 && !diskHangs;",
      planted: "return configuration === acceptor.configurations.latest || active.length > 0;",
    },
    {
      bug: "a promise counts after only its first chunk",
      file: `${LOG}/phase1.ts`,
      original: "if (next === 0 && configuration.admits(node, storageIdentity))",
      planted: "if (configuration.admits(node, storageIdentity))",
    },
    {
      bug: "a minority decides",
      file: `${CORE}/quorum/flexible-quorums.ts`,
      original: "isPhase2Quorum: (set: NodeSet) => sizeOf(set) >= phase2,",
      planted: "isPhase2Quorum: (set: NodeSet) => sizeOf(set) >= Math.max(1, phase2 - 1),",
    },
    {
      bug: "entries of an earlier ballot are treated as decided",
      file: `${LOG}/acceptor.ts`,
      original: "this.#decideUpTo(Math.min(index, this.#match));",
      planted: "this.#decideUpTo(Math.min(index, this.log.lastIndex));",
    },
    {
      bug: "a new leader skips gaps instead of filling them with no-ops",
      file: `${LOG}/leader.ts`,
      original: "this.#proposedUpTo = member.acceptor.decided;",
      planted: "this.#proposedUpTo = Math.max(member.acceptor.decided, phase1.lastSlot);",
    },
    {
      bug: "compacted slots are reported as empty",
      file: `${LOG}/log-core.ts`,
      original: "if (first < firstInMemory) {",
      planted: "if (first < firstInMemory && first < 0) {",
    },
    {
      bug: "entries are evicted from memory before they are on disk",
      file: "packages/replication/src/core/delivery.ts",
      original: "Math.min(this.#deliveredIndex, this.#disk.durableIndex)",
      planted: "this.#deliveredIndex",
    },
    {
      bug: "a deposed leader serves a read without a heartbeat round",
      file: "packages/replication/src/core/read-rounds.ts",
      original: "if (number > reached) break;",
      planted: "if (number > reached + 1) break;",
    },
    {
      bug: "a new leader serves reads before the recovered slots are decided",
      file: `${LOG}/leader.ts`,
      original: 'if (!isDue || this.phase !== "current") return;',
      planted: "if (!isDue) return;",
    },
    {
      bug: "a lost accept is not retransmitted",
      file: `${LOG}/peers.ts`,
      original: "if (!progress.seemsLost() && !isUnconfirmed) continue;",
      planted: "if (!progress.seemsLost() || to !== this.#member.id) continue;",
    },
    {
      bug: "a lost prepare is not retransmitted",
      file: `${LOG}/candidate.ts`,
      original: "if (this.#remainingMs <= 0) return this.#member.become.preVote();",
      planted: "if (this.#remainingMs <= 0) return;",
    },
    {
      bug: "replacing a slot discards the later ones",
      file: "packages/replication/src/core/bounded-log.ts",
      original: "if (!later) return;",
      planted: "return;",
    },
  ],
};

export default mutants;
