import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/transactions/src";

const mutants: MutantsOfTarget = {
  target: "transactions",
  maxSeeds: 200,
  mutants: [
    {
      bug: "a branch that fails to prepare does not abort the transaction",
      file: `${SRC}/core/coordinator.ts`,
      original: "if (!canCommit) return this.abort();",
      planted: "",
    },
    {
      bug: "a transaction commits before all branches have voted",
      file: `${SRC}/core/coordinator.ts`,
      original: 'this.#awaitingVote.size === 0 ? this.#propose("commit") : []',
      planted: 'this.#propose("commit")',
    },
    {
      bug: "a branch that has not responded counts as prepared",
      file: `${SRC}/commit.ts`,
      original: "      return false;",
      planted: "      return true;",
    },
    {
      bug: "a decision whose response was lost counts as an abort",
      file: `${SRC}/commit.ts`,
      original: "    for (const untilMs = clock.now() + settleMs; ;) {",
      planted:
        '    if (as === "commit") return "abort";\n    for (const untilMs = clock.now() + settleMs; ;) {',
    },
    {
      bug: "two runs with one ID commit",
      file: `${SRC}/commit.ts`,
      original: "const keys = attempt === id ? [id] : [attempt, id];",
      planted: "const keys = [attempt];",
    },
    {
      bug: "an overdue transaction is rolled back without storing the abort",
      file: `${SRC}/recovery.ts`,
      original: 'verdictOf(attempt, await decisions.decide([attempt], "abort"))',
      planted: '("abort" as const)',
    },
    {
      bug: "a run mistakes another run's commit for its own",
      file: `${SRC}/branch-name.ts`,
      original: "decision === commitOf(attempt)",
      planted: 'decision !== "abort"',
    },
    {
      bug: "recovery never finishes a branch that has a decision",
      file: `${SRC}/recovery.ts`,
      original: "if (verdict === undefined && ageMs < overdueMs)",
      planted: "if (verdict !== undefined || ageMs < overdueMs)",
    },
    {
      bug: "a decision counts before it is durable",
      file: `${SRC}/log-decisions.ts`,
      original: "    await writing;\n",
      planted: "    writing.catch(() => {});\n",
    },
    {
      bug: "a decision that is not yet durable is overwritten",
      file: `${SRC}/log-decisions.ts`,
      original: "    if (found) return this.#durable(found);\n",
      planted: "    if (found && found.number <= this.#log.durableIndex) return found.decision;\n",
    },
    {
      bug: "a commit waits for a pool that is full of queries waiting for its locks",
      file: `${SRC}/sql/connection-source.ts`,
      original: "{ control: 2,",
      planted: "{ control: 0,",
    },
    {
      bug: "confirms that wait for rows use up the connections for commits",
      file: `${SRC}/sql/connection-source.ts`,
      original: 'purpose !== "work" ? purpose :',
      planted: 'purpose !== "work" ? "control" :',
    },
    {
      bug: "a transaction that holds one pool's connection queues for another pool",
      file: `${SRC}/sql/connection-source.ts`,
      original: 'owner?.held ? "further" : "first"',
      planted: '"first"',
    },
    {
      bug: "concurrent requests of one transaction deadlock the pools",
      file: `${SRC}/sql/connection-source.ts`,
      original: "for (const promote of owner.promotions) promote();",
      planted: "",
    },
    {
      bug: "a first connection bypasses the pool",
      file: `${SRC}/sql/connection-source.ts`,
      original: 'owner?.held ? "further" : "first"',
      planted: '"further"',
    },
    {
      bug: "extra connections are not limited",
      file: `${SRC}/sql/connection-source.ts`,
      original: "return this.#extrasInUse[lane] < MAX_EXTRA_CONNECTIONS[lane];",
      planted: "return true;",
    },
    {
      bug: "an idle extra connection is never closed",
      file: `${SRC}/sql/connection-source.ts`,
      original: "indexOf(idle), 1);\n      lease.release(false);",
      planted: "indexOf(idle), 1);",
    },
    {
      bug: "no extra connection is opened after the server has rejected one",
      file: `${SRC}/sql/connection-source.ts`,
      original: "lease ? -Infinity : this.#clock.now() + REOPEN_MS",
      planted: "lease ? -Infinity : Infinity",
    },
    {
      bug: "connection attempts to a silent server accumulate",
      file: `${SRC}/sql/connection-source.ts`,
      original: "backoffBoundMs(REOPEN_MS, this.#opening++)",
      planted: "REOPEN_MS",
    },
    {
      bug: "a request that the pool has rejected is neither failed nor repeated",
      file: `${SRC}/sql/connection-source.ts`,
      original: "if (this.#surplusBorrows() < 0) this.#borrow();",
      planted: "",
    },
    {
      bug: "a call to a silent server holds its connection forever",
      file: `${SRC}/sql/connection-source.ts`,
      original: "hasExpired = true;",
      planted: "if (lease) return;",
    },
    {
      bug: "a finished transaction does not release its connections",
      file: `${SRC}/attempt.ts`,
      original: "this.#lifetime.abort(FINISHED);",
      planted: "",
    },
    {
      bug: "the coordinator's calls have no deadline",
      file: `${SRC}/deadline.ts`,
      original: 'reject(new TransactionsError("unavailable", message));',
      planted: "",
    },
    {
      bug: "one silent participant stops the recovery of the others",
      file: `${SRC}/recovery.ts`,
      original: "const found = await this.#branchesOf(participant).catch(",
      planted:
        "const found = await this.branches().then(() => this.#branchesOf(participant)).catch(",
    },
    {
      bug: "an option that is undefined erases its default",
      file: `${SRC}/transactions-options.ts`,
      original: "given.resolveEveryMs ?? 5_000",
      planted: '"resolveEveryMs" in options ? options.resolveEveryMs! : 5_000',
    },
    {
      bug: "every poll scans all decisions",
      file: `${SRC}/pruning.ts`,
      original: "Math.max(keepMs / PASSES_PER_KEEP, resolveEveryMs)",
      planted: "resolveEveryMs",
    },
    {
      bug: "one stuck branch stops all pruning",
      file: `${SRC}/pruning.ts`,
      original: "if (decisions.prune)",
      planted: "if (decisions.prune && retained.length === 0)",
    },
    {
      bug: "the decision of a stuck branch is pruned",
      file: `${SRC}/pruning.ts`,
      original: "...old.map(({ id }) => id), ",
      planted: "",
    },
    {
      bug: "decisions are pruned while a participant is silent",
      file: `${SRC}/pruning.ts`,
      original: "await recovery.branches()",
      planted: "await recovery.branches().catch(() => [])",
    },
    {
      bug: "a run with an unknown outcome is retried",
      file: `${SRC}/transactions.ts`,
      original: 'if (result.kind !== "rejected") return { ...result, id };',
      planted:
        'if (result.kind === "unknown" && retry < retries) continue; if (result.kind !== "rejected") return { ...result, id };',
    },
    {
      bug: "a deadlock across databases is not detected",
      file: `${SRC}/attempt.ts`,
      original: "if (!held) return;",
      planted: "return;",
    },
    {
      bug: "stop() does not wait for runs in flight",
      file: `${SRC}/transactions.ts`,
      original: "this.#inFlight.settled(),",
      planted: "",
    },
    {
      bug: "stop() waits without a deadline",
      file: `${SRC}/transactions.ts`,
      original: "await pause(\n      clock,\n      callTimeoutMs,",
      planted: "await pause(\n      clock,\n      Infinity,",
    },
    {
      bug: "recovery continues after stop()",
      file: `${SRC}/transactions.ts`,
      original: "this.#running?.abort();",
      planted: "",
    },
    {
      bug: "a prepared branch overwrites a direct write",
      file: "packages/kv/src/store/key-locks.ts",
      original: "if (spareBytes >= 0 && engine.get(lock)) return true;",
      planted: "",
    },
    {
      bug: "a direct write changes a key that a prepared branch has read",
      file: "packages/kv/src/store/key-locks.ts",
      original: "return spareBytes >= 3 &&",
      planted: "return false &&",
    },
  ],
};

export default mutants;
