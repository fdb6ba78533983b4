import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/transactions/src/saga";

const mutants: MutantsOfTarget = {
  target: "sagas",
  maxSeeds: 200,
  mutants: [
    {
      bug: "a step that throws a value without a message counts as done",
      file: `${SRC}/step-calls.ts`,
      original: "      return isRunning && pending ?",
      planted:
        '      if (!(error instanceof Error)) return { result: { unstored: "" } };\n' +
        "      return isRunning && pending ?",
    },
    {
      bug: "a saga is resumed with the current steps instead of the recorded ones",
      file: `${SRC}/saga-journal.ts`,
      original: "initialProgress(steps ? { steps, pivot } : defined)",
      planted: "initialProgress(defined)",
    },
    {
      bug: "a step runs although changed code has put a new step before it",
      file: `${SRC}/saga-progress.ts`,
      original: "if (added !== undefined) {",
      planted: "if (false) {",
    },
    {
      bug: "a step that ends after a takeover is not compensated",
      file: `${SRC}/saga-execution.ts`,
      original: "        await this.#handleLate(step, attempt);\n        throw error;",
      planted: "        throw error;",
    },
    {
      bug: "a step whose record did not win is not compensated",
      file: `${SRC}/saga-execution.ts`,
      original: "        await this.#handleLate(step, attempt);\n        return undefined;",
      planted: "        return undefined;",
    },
    {
      bug: "a step that ends after its timeout is not compensated",
      file: `${SRC}/saga-execution.ts`,
      original: "void pending?.then(",
      planted: "void undefined?.then(",
    },
    {
      bug: "a pivot that rejects at its timeout counts as failed",
      file: `${SRC}/step-refusal.ts`,
      original: "error instanceof StepRefusedError",
      planted: 'error.code === "timeout"',
    },
    {
      bug: "a pivot whose response is lost counts as failed",
      file: `${SRC}/saga-execution.ts`,
      original: "if (!refusal) isInDoubt = true;",
      planted: "",
    },
    {
      bug: "the records of an open saga are pruned",
      file: `${SRC}/sagas.ts`,
      original: "retained.push(...journal.prefixes);",
      planted: "",
    },
    {
      bug: "a saga that crashes its processes is resumed without a limit",
      file: `${SRC}/saga-runner.ts`,
      original: "if (state.crashes >= MAX_CRASHED_TAKEOVERS) {",
      planted: "if (false) {",
    },
  ],
};

export default mutants;
