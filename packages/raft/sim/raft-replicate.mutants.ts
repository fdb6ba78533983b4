import type { MutantsOfTarget } from "@quorate/sim";

const REPLICA = "packages/replication/src/replicate/replica.ts";

const mutants: MutantsOfTarget = {
  target: "raft-replicate",
  maxSeeds: 120,
  mutants: [
    {
      bug: "replicate() applies a retried batch again",
      file: REPLICA,
      original: "if (sequence <= this.lastSequenceOf(caller)) return;",
      planted: "",
    },
    {
      bug: "replicate() applies batches while a state is being transferred",
      file: REPLICA,
      original: "if (progress.transfer || version !== progress.version) return;",
      planted: "if (version !== progress.version) return;",
    },
    {
      bug: "replicate() runs a migration's trial on the live state",
      file: "packages/replication/src/replicate/state-sync.ts",
      original: "state: program.migrate ? await copyInSlices(clock, state, frozen) : state,",
      planted: "state,",
    },
    {
      bug: "replicate() decodes a transfer on top of the frames of an aborted one",
      file: REPLICA,
      original: "progress.transfer = undefined;\n      this.#incoming = new TransferDecoder();",
      planted: "progress.transfer = undefined;",
    },
    {
      bug: "replicate() ignores a checkpoint that differs",
      file: REPLICA,
      original: "if (!first) return;",
      planted: "if (!first || first.index) return;",
    },
    {
      bug: "replicate() reports an edit with the same effect as divergence",
      file: REPLICA,
      original: " && !isSameEffect(call.effect, effects?.[at])",
      planted: "",
    },
    {
      bug: "replicate() trusts calls that another version of the code has replayed",
      file: REPLICA,
      original: "const isForeign = version !== this.#program.version;",
      planted: "const isForeign = false;",
    },
    {
      bug: "replicate() gives up its state for a call that a stop of all nodes left in the log",
      file: REPLICA,
      original: "if (!isForeign) this.#run(accepted, false, command);",
      planted: "if (batch.calls) this.#run(accepted, isForeign, isForeign ? undefined : command);",
    },
    {
      bug: "replicate() discards the last calls of an old version after a crash",
      file: "packages/replication/src/replicate/survey.ts",
      original: "if (unreachable.length > 0 || stops.length < reports.size) return [];",
      planted:
        "if (stops) return [...reports.keys()].filter((member) => unreachable.length === 0 && reports.get(member)?.deferredCallers);",
    },
    {
      bug: "replicate() keeps the changes of an action that threw",
      file: "packages/replication/src/replicate/state/array-draft.ts",
      original: "replaceRange(this.base, start, inserted.length, removed);",
      planted: "",
    },
    {
      bug: "replicate() reports a call that may be in the log as not applied",
      file: "packages/replication/src/replicate/call-queue.ts",
      original: "if (replica.version > version) return",
      planted: "if (replica.version >= version) return",
    },
    {
      bug: "replicate() sends a new action to members that do not have it",
      file: "packages/replication/src/replicate/peers.ts",
      original: "names.push(...missingActions);",
      planted: ";",
    },
    {
      bug: "replicate() repeats a call whose state was installed",
      file: "packages/replication/src/replicate/state-sender.ts",
      original: 'if (sending.isInstalled) return "installed";',
      planted: 'if (sending.isInstalled && !chosen?.changedBy) return "installed";',
    },
    {
      bug: "replicate() passes the readiness probe before it has tried its migration",
      file: "packages/replication/src/replicate/readiness.ts",
      original: "return this.#hasMigrationPassed && !this.#migrationFailure;",
      planted: "return !this.#migrationFailure;",
    },
    {
      bug: "replicate() trusts the later of two clocks",
      file: "packages/replication/src/replicate/agreed-time.ts",
      original: "? later : earlier;",
      planted: "? later : later;",
    },
    {
      bug: "replicate() relies on the source text to notice an edit",
      file: "packages/replication/src/replicate/checkpoints.ts",
      original: "(isRecent && !peers.isAlone)",
      planted: "(isRecent && false)",
    },
    {
      bug: "replicate() keeps no record of a failed timer",
      file: "packages/replication/src/replicate/run-call.ts",
      original: "if (timer && result.isRolledBack) {",
      planted: "if (timer && false) {",
    },
    {
      bug: "replicate() stops without finishing its reads",
      file: "packages/replication/src/replicate/replicated-node.ts",
      original: "!readiness.isDraining && !sender.isSending",
      planted: "!sender.isSending",
    },
  ],
};

export default mutants;
