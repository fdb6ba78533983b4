import type { MutantsOfTarget } from "@quorate/sim";

const RUN_ONCE = "packages/distributed-lock/src/once/run-once.ts";

const mutants: MutantsOfTarget = {
  target: "lock-once",
  maxSeeds: 200,
  mutants: [
    {
      bug: "only the latest tick is remembered",
      file: RUN_ONCE,
      original: "completed.with(tick));",
      planted: "CompletedTicks.NONE.with(tick));",
    },
    {
      bug: "a tick is recorded before its body runs",
      file: RUN_ONCE,
      original: "  const value = await body(held, tick);",
      planted:
        "  await writeCompleted(env, held, completed.with(tick));\n  const value = await body(held, tick);",
    },
    {
      bug: "the store accepts a record from a former holder",
      file: "packages/distributed-lock/src/core/store-state.ts",
      original: 'if (contender?.token !== token) return "gone";',
      planted: 'if (contender?.token === -token) return "gone";',
    },
  ],
};

export default mutants;
