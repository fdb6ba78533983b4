import type { MutantsOfTarget } from "@quorate/sim";

const MEMBER = "packages/replication/src/member";

const mutants: MutantsOfTarget = {
  target: "paxos-lifecycle",
  maxSeeds: 40,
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
      firstSeed: 46,
      file: `${MEMBER}/serve-changes.ts`,
      original: "handle(request, log, contacts, signal)",
      planted: "handle(request, log, contacts, new AbortController().signal)",
    },
    {
      bug: "a deposed leader commits its own entry because one follower reports the slot as decided",
      firstSeed: 5400586,
      file: "packages/paxos/src/log/core/leader.ts",
      original: "if (decided > this.#member.acceptor.decided) this.#decide();",
      planted: `const next = this.#member.acceptor.decided + 1;
        const last = Math.min(decided, this.#proposedUpTo);
        if (last >= next) this.#decided(next, last);`,
    },
  ],
};

export default mutants;
