import type { MutantsOfTarget } from "@quorate/sim";

const LOG = "packages/paxos/src/log/core";

const mutants: MutantsOfTarget = {
  target: "log-late",
  maxSeeds: 40_000,
  mutants: [
    {
      bug: "a node keeps its own entry in a learned slot if its ballot is higher",
      file: `${LOG}/acceptor.ts`,
      original:
        "this.#put(higherBallot(ballot, this.log.ballotAt(slot) ?? ballot), slot, Entries.of([entry]));",
      planted: `const own = this.log.ballotAt(slot);
        if (!own || higherBallot(own, ballot) !== own) this.#put(ballot, slot, Entries.of([entry]));`,
    },
    {
      bug: "a learned slot lowers the ballot of the node's own entry",
      file: `${LOG}/acceptor.ts`,
      original:
        "this.#put(higherBallot(ballot, this.log.ballotAt(slot) ?? ballot), slot, Entries.of([entry]));",
      planted: "this.#put(ballot, slot, Entries.of([entry]));",
    },
    {
      bug: "a durable machine applies a slot while its node's disk still has another entry there",
      file: `${LOG}/acceptor.ts`,
      original: "this.#hasDurableMachine = true;",
      planted: "",
    },
    {
      bug: "a reported configuration is applied before it is on disk",
      file: `${LOG}/acceptor.ts`,
      original: "this.#recordConfigurations(firstNew);",
      planted: "this.#recordConfigurations(upTo);",
    },
    {
      bug: "a deposed leader takes one follower's report as the decision of its own entry",
      file: `${LOG}/leader.ts`,
      original: "if (decided > this.#member.acceptor.decided) this.#decide();",
      planted: `const next = this.#member.acceptor.decided + 1;
        const last = Math.min(decided, this.#proposedUpTo);
        if (last >= next) this.#markDecided(next, last);`,
    },
    {
      bug: "a leader never requests its own promise again if it arrived late",
      file: `${LOG}/leader.ts`,
      original: "if (node === id) this.#member.promiseItself(ballot, from);",
      planted: "if (node === id) return;",
    },
    {
      bug: "a recovering leader stays after it learns a slot in which it has proposed",
      file: `${LOG}/leader.ts`,
      original: "if (first <= this.#proposedUpTo) return become.follow(undefined);",
      planted: "",
    },
    {
      bug: "an established leader stays after it learns slots from another node",
      file: `${LOG}/leader.ts`,
      original: "const { acceptor, become } = this.#member;\n    // Another leader",
      planted:
        "const { acceptor, become } = this.#member;\n    if (this.#isEstablished) return;\n    //",
    },
    {
      bug: "new voters confirm a read whose index is among the slots of the earlier voters",
      file: `${LOG}/leader.ts`,
      original: "read.index < earlier",
      planted: "false",
    },
    {
      bug: "a node learns a configuration without promising its ballot",
      file: `${LOG}/acceptor.ts`,
      original: 'if (entry.kind === "configuration") this.#raise(ballot);',
      planted: "",
    },
    {
      bug: "a snapshot takes a node past a configuration of a later round than its own",
      file: `${LOG}/acceptor.ts`,
      original: "return round <= this.#durableRound;",
      planted: "return true;",
    },
    {
      bug: "a restarted node's promise is below the ballot of a slot that it has learned",
      file: "packages/paxos/src/log/storage/log-replay.ts",
      original: "this.#raise(this.#run.ballot, this.#run.decided)",
      planted: "this.#raise(NO_BALLOT, this.#run.decided)",
    },
    {
      bug: "a node that has lost a received snapshot takes its own entries for the decided ones",
      file: `${LOG}/acceptor.ts`,
      original: "this.#record(last.index);",
      planted: "this.#record();",
    },
    {
      bug: "the records of a write are stored in reverse",
      file: "packages/paxos/src/log/storage/log-wal-storage.ts",
      original: "of write.records) this.#add",
      planted: "of write.records.toReversed()) this.#add",
    },
    {
      bug: "an entry that was replaced is read back from disk",
      file: "packages/paxos/src/log/storage/log-replay.ts",
      original: "places[slot - first] = at",
      planted: "places[slot - first] ||= at",
    },
  ],
};

export default mutants;
