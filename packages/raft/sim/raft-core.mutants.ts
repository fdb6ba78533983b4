import type { MutantsOfTarget } from "@quorate/sim";

const CORE = "packages/raft/src/core";
const SHARED = "packages/replication/src/core";

const mutants: MutantsOfTarget = {
  target: "raft-core",
  maxSeeds: 2_000,
  mutants: [
    {
      bug: "entries are evicted from memory before they are on disk",
      file: "packages/replication/src/core/delivery.ts",
      original: "Math.min(this.#deliveredIndex, this.#disk.durableIndex)",
      planted: "this.#deliveredIndex",
    },
    {
      bug: "quorum minus one",
      file: "packages/replication/src/core/joint/configuration.ts",
      original: "return Math.floor(this.ids.length / 2) + 1;",
      planted: "return Math.floor(this.ids.length / 2);",
    },
    {
      bug: "figure 8: replicas of an entry of an earlier term are counted",
      file: `${CORE}/leader.ts`,
      original: "if (index <= this.#server.commitIndex || log.termAt(index) !== term) return;",
      planted: "if (index <= this.#server.commitIndex) return;",
    },
    {
      bug: "a vote is not persisted",
      file: `${CORE}/persistence.ts`,
      original: "hardState: this.#hardStateChanged ? { term, votedFor } : undefined,",
      planted: "hardState: this.#hardStateChanged ? { term, votedFor: undefined } : undefined,",
    },
    {
      bug: "a term is not persisted",
      file: `${CORE}/persistence.ts`,
      original: "hardState: this.#hardStateChanged ? { term, votedFor } : undefined,",
      planted: "hardState: undefined && votedFor ? { term, votedFor } : undefined,",
    },
    {
      bug: "a longer log counts as more up-to-date",
      file: "packages/replication/src/core/up-to-date.ts",
      original:
        "return log.term === other.term ? log.index >= other.index : log.term > other.term;",
      planted: "return log.index >= other.index;",
    },
    {
      bug: "truncation without conflict: every append cuts what follows",
      file: `${CORE}/follower.ts`,
      original: "if (present === cursor.term) continue;",
      planted: "",
    },
    {
      bug: "a follower appends the entries of a run that it already has",
      file: `${CORE}/follower.ts`,
      original: "entries.slice(index - first)",
      planted: "entries",
    },
    {
      bug: "a truncation leaves the removed entries in their span",
      file: "packages/replication/src/core/bounded-log.ts",
      original: "offsets.length = index - firstIndex + 1;",
      planted: "",
    },
    {
      bug: "no truncation: conflicting entries stay",
      file: `${CORE}/follower.ts`,
      original: "log.truncateAfter(index - 1);",
      planted: "return;",
    },
    {
      bug: "entries are appended without checking the previous entry",
      file: `${CORE}/follower.ts`,
      original: "if (!log.has(previous)) {",
      planted: "if (previous.index > log.lastIndex) {",
    },
    {
      bug: "commit beyond the verified entry, by a heartbeat",
      file: `${CORE}/leader.ts`,
      original: "Math.min(this.#server.commitIndex, progress.matchIndex)",
      planted: "this.#server.commitIndex",
    },
    {
      bug: "a follower commits beyond the index in a heartbeat",
      file: "packages/raft/src/core/follower.ts",
      original: "this.#commitAcknowledged(from, commitIndex);",
      planted: "this.#server.commitTo(Math.min(commitIndex + 1, this.#server.log.lastIndex));",
    },
    {
      bug: "replies are sent one write too early",
      file: `${SHARED}/durability.ts`,
      original: "findIndex(({ sequence }) => sequence > this.#proof.sequence)",
      planted: "findIndex(({ sequence }) => sequence > this.#proof.sequence + 1)",
    },
    {
      bug: "the leader counts its own entries before they are on its disk",
      file: `${CORE}/raft-core.ts`,
      original: "if (write && leader) server.promise(server.id, ownAcceptance(server));",
      planted: "if (write && leader) leader.receive(server.id, ownAcceptance(server));",
    },
    {
      bug: "ReadIndex before the first commit of the term",
      file: `${CORE}/leader.ts`,
      original: "if (this.reads.isDue && this.knowsCommitIndex) {",
      planted: "if (this.reads.isDue) {",
    },
    {
      bug: "a read is confirmed by an earlier round",
      file: `${SHARED}/read-rounds.ts`,
      original: "if (number > reached) break;",
      planted: "if (number > reached + 1) break;",
    },
    {
      bug: "a snapshot from the leader does not reset the log on disk",
      file: `${CORE}/follower.ts`,
      original: "server.persistence.logReset(last);",
      planted: "",
    },
    {
      bug: "a leader without a quorum does not step down",
      file: `${CORE}/leader.ts`,
      original: "return voters.isQuorum(active) && !diskHangs;",
      planted: "return true;",
    },
    {
      bug: "a voter gives a second vote in a term",
      file: `${CORE}/raft-core.ts`,
      original: "votedFor === from ||",
      planted: "votedFor !== null ||",
    },
    {
      bug: "a follower that suspects its leader skips the pre-vote",
      file: `${CORE}/raft-core.ts`,
      original: "    this.#preCampaign();\n    return true;",
      planted: "    this.#campaign(true);\n    return true;",
    },
    {
      bug: "a follower that suspects its leader campaigns during the lease that it granted",
      file: `${CORE}/raft-core.ts`,
      original: "start(Math.max(0, this.#server.leasedMs))",
      planted: "start()",
    },
    {
      bug: "a follower that suspects its leader votes during the lease that it granted",
      file: `${CORE}/raft-core.ts`,
      original: "start(Math.max(0, this.#server.leasedMs));",
      planted: "start(Math.max(0, this.#server.leasedMs));\n    this.#server.leasedMs = 0;",
    },
    {
      bug: "followers that suspect their leader together split the vote",
      file: `${CORE}/raft-core.ts`,
      original: "if (!yields) return;",
      planted: "if (!yields || granted) return;",
    },
    {
      bug: "a lost append is never sent again",
      file: `${SHARED}/progress.ts`,
      original:
        'return isStalled && this.state === "replicate" && this.matchIndex < this.nextIndex - 1;',
      planted: "return false;",
    },
    {
      bug: "a follower that is behind the snapshot is sent no snapshot",
      file: "packages/replication/src/core/follower-set.ts",
      original: "    this.#snapshotsToSend.push(to);\n",
      planted: "",
    },
    {
      bug: "a group quiesces while a responsive follower is behind",
      file: `${CORE}/quiescence.ts`,
      original:
        "return this.#responsive.every(([, { progress }]) => progress.matchIndex === log.lastIndex);",
      planted: "return true;",
    },
  ],
};

export default mutants;
