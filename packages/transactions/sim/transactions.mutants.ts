import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/transactions/src";

const mutants: MutantsOfTarget = {
  target: "transactions",
  maxSeeds: 200,
  mutants: [
    {
      bug: "a branch that refuses is no reason to abort",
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
      bug: "a branch that has not answered is taken for prepared",
      file: `${SRC}/commit.ts`,
      original: "      return false;",
      planted: "      return true;",
    },
    {
      bug: "a decision whose answer was lost is taken for an abort",
      file: `${SRC}/commit.ts`,
      original: "    for (const untilMs = clock.now() + settleMs; ;) {",
      planted:
        '    if (as === "commit") return "abort";\n    for (const untilMs = clock.now() + settleMs; ;) {',
    },
    {
      bug: "two runs with one id commit",
      file: `${SRC}/commit.ts`,
      original: "const keys = attempt === id ? [id] : [attempt, id];",
      planted: "const keys = [attempt];",
    },
    {
      bug: "an overdue transaction is rolled back without a record that its coordinator would find",
      firstSeed: 109,
      file: `${SRC}/recovery.ts`,
      original: 'verdictOf(attempt, await decisions.decide([attempt], "abort"))',
      planted: '("abort" as const)',
    },
    {
      bug: "the commit of another run is taken for one's own",
      file: `${SRC}/branch-name.ts`,
      original: "decision === commitOf(attempt)",
      planted: 'decision !== "abort"',
    },
    {
      bug: "what was left behind with a decision is never ended",
      file: `${SRC}/recovery.ts`,
      original: "if (verdict === undefined && ageMs < overdueMs)",
      planted: "if (verdict !== undefined || ageMs < overdueMs)",
    },
    {
      bug: "a decision counts before it is on the disk",
      firstSeed: 79,
      file: `${SRC}/log-decisions.ts`,
      original: "    await writing;\n",
      planted: "    writing.catch(() => {});\n",
    },
    {
      bug: "a decision that is on its way to the disk is overwritten",
      firstSeed: 34,
      file: `${SRC}/log-decisions.ts`,
      original: "    if (found) return this.#durable(found);\n",
      planted: "    if (found && found.number <= this.#log.durableIndex) return found.decision;\n",
    },
  ],
};

export default mutants;
