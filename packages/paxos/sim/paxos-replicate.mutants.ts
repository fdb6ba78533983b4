import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "paxos-replicate",
  maxSeeds: 120,
  mutants: [
    {
      bug: "replicate() leaves its sequence numbers out of a snapshot",
      file: "packages/replication/src/replicate/replica/replica.ts",
      original: "this.#progress = progress;",
      planted: "this.#progress = { ...progress, sequences: new Map() };",
    },
    {
      bug: "replicate() backs up a replica that lags",
      file: "packages/replication/src/replicate/node/replicated-node.ts",
      original: "await this.#parts.reads.stored(() => this.#replica.freeze());",
      planted:
        "this.#readiness.isReadable ? this.#replica.freeze() : await this.#parts.reads.stored(() => this.#replica.freeze());",
    },
    {
      bug: "replicate() checks that a cluster is new only before it suspends calls",
      file: "packages/replication/src/replicate/transfer/state-sync.ts",
      original: "readiness.isReadable && !replica.isUsed",
      planted: "readiness.isReadable",
    },
    {
      bug: "replicate() falls back on its own clock while it is cut off",
      file: "packages/replication/src/replicate/readiness/peers.ts",
      original: "if (this.#isOnlyVoter) this.#prune();",
      planted: "this.#prune();",
    },
    {
      bug: "replicate() keeps a failed timer after its rerun",
      file: "packages/replication/src/replicate/timers/timers.ts",
      original: "    return this.discard(name);",
      planted: "    return count > 0;",
    },
    {
      bug: "replicate() delivers the results of a run that was overtaken",
      file: "packages/replication/src/replicate/calls/call-queue.ts",
      original: "submission.runs![run]!",
      planted: "submission.runs![0]!",
    },
  ],
};

export default mutants;
