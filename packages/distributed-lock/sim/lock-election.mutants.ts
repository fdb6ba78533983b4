import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/distributed-lock/src";
const WHILE_LEADING = `${SRC}/recipes/while-leading.ts`;

const mutants: MutantsOfTarget = {
  target: "lock-election",
  maxSeeds: 20,
  mutants: [
    {
      bug: "calls on stopped locks never yield to the event loop",
      file: `${SRC}/acquire/acquirer.ts`,
      original: "calls <= MAX_PROMPT_REJECTIONS",
      planted: "calls > 0",
    },
    {
      bug: "stop() waits for calls that were made after it",
      file: `${SRC}/acquire/active-runs.ts`,
      original: "if (!this.#isDraining) this.#runs.add(run);",
      planted: "this.#runs.add(run);",
    },
    {
      bug: "a leader's signal aborts only after drainTimeoutMs",
      file: WHILE_LEADING,
      original: 'campaign.addEventListener("abort", resign);',
      planted: "",
    },
    {
      bug: "a leader loses the lock as soon as it is told to stop",
      file: WHILE_LEADING,
      original: "hold.interrupt(new LockError(",
      planted: 'hold.lose("revoked") ?? void (new LockError(',
    },
    {
      bug: "a leader resigns when its body returns",
      file: WHILE_LEADING,
      original: "    await ended;\n",
      planted: "",
    },
    {
      bug: "a loss ends the campaign",
      file: WHILE_LEADING,
      original: 'code !== "lock-lost") throw error;',
      planted: 'code !== "") throw error;',
    },
  ],
};

export default mutants;
