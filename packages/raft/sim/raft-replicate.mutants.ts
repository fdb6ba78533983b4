import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "raft-replicate",
  maxSeeds: 120,
  mutants: [
    {
      bug: "replicate() reports a call that may be in the log as not applied",
      file: "packages/replication/src/replicate/calls/call-queue.ts",
      original: "if (replica.version > version) return",
      planted: "if (replica.version >= version) return",
    },
    {
      bug: "replicate() passes the readiness probe before it has tried its migration",
      file: "packages/replication/src/replicate/readiness/phase.ts",
      original: 'return migration === "passed";',
      planted: "return !(migration instanceof Error);",
    },
    {
      bug: "replicate() trusts the later of two clocks",
      file: "packages/replication/src/replicate/readiness/peers.ts",
      original: "? later : earlier;",
      planted: "? later : later;",
    },
    {
      bug: "replicate() stops without finishing its reads",
      file: "packages/replication/src/replicate/node/replicated-node.ts",
      original: "!readiness.isDraining && !sender.isSending",
      planted: "!sender.isSending",
    },
    {
      bug: "replicate() applies a round to another revision",
      file: "packages/replication/src/replicate/replica/replica.ts",
      original: "if (base !== this.revision || this.transfer) return;",
      planted: "if (base < 0 || this.transfer) return;",
    },
    {
      bug: "replicate() decodes a transfer on top of the frames of an aborted one",
      file: "packages/replication/src/replicate/replica/transfer-receiver.ts",
      original: "    this.#decoder = new TransferDecoder();",
      planted: "",
    },
    {
      bug: "replicate() reports a round that may be in the log as refused",
      file: "packages/replication/src/replicate/rounds/runner.ts",
      original: 'mayBeApplied ? "unknown" : "refused"',
      planted: 'mayBeApplied ? "refused" : "refused"',
    },
    {
      bug: "replicate() runs a migration's trial on the live state",
      file: "packages/replication/src/replicate/transfer/state-sync.ts",
      original: "if (!program.migrate) return current;",
      planted: "if (current) return current;",
    },
    {
      bug: "replicate() keeps the changes of an action that threw",
      file: "packages/replication/src/replicate/state/array-draft.ts",
      original: "    if (this.#changes) undoSplices(this.base, this.#changes.splices);",
      planted: "",
    },
    {
      bug: "replicate() keeps no record of a failed timer",
      file: "packages/replication/src/replicate/actions/run-call.ts",
      original: "timers: [fired, failed]",
      planted: "timers: [fired]",
    },
    {
      bug: "replicate() serves before it has added a new property",
      file: "packages/replication/src/replicate/readiness/phase.ts",
      original: "if (replica.mustDeclare) return",
      planted: "if (replica.mustDeclare && false) return",
    },
    {
      bug: "replicate() runs two calls with one idempotency key if they share a round",
      file: "packages/replication/src/replicate/actions/run-keyed-call.ts",
      original: "keys.added.get(key!) ?? keys.committed.get(key!)",
      planted: "keys.committed.get(key!)",
    },
    {
      bug: "replicate() repeats an endless call on the next leader without a trial",
      file: "packages/replication/src/replicate/rounds/slow-calls.ts",
      original: "return isRepeat || calls.some(",
      planted: "return (isRepeat && false) || calls.some(",
    },
    {
      bug: "two endless timers replace each other's long run",
      file: "packages/replication/src/replicate/rounds/slow-calls.ts",
      original: "seen.long !== undefined || seen.hasRejected === true",
      planted: "seen.long !== undefined",
    },
  ],
};

export default mutants;
