import type { MutantsOfTarget } from "@quorate/sim";

const RUN_ONCE = "packages/distributed-lock/src/once/run-once.ts";
const TICKS = "packages/distributed-lock/src/core/completed-ticks.ts";

const mutants: MutantsOfTarget = {
  target: "lock-once",
  maxSeeds: 1_000,
  mutants: [
    {
      bug: "only the latest tick is remembered",
      file: RUN_ONCE,
      original: 'ticks.with(tick, "completed"));',
      planted: 'CompletedTicks.NONE.with(tick, "completed"));',
    },
    {
      bug: "a tick is recorded as completed before its body runs",
      file: RUN_ONCE,
      original: 'ticks.with(tick, "unfinished")',
      planted: 'ticks.with(tick, "completed")',
    },
    {
      bug: "every tick is recorded before its body runs",
      file: RUN_ONCE,
      original: "if (atMostOnce) await writeTicks(",
      planted: "await writeTicks(",
    },
    {
      bug: "an at-most-once body starts although its record is unconfirmed",
      file: RUN_ONCE,
      original: 'await writeTicks(env, held, ticks.with(tick, "unfinished"));',
      planted: 'writeTicks(env, held, ticks.with(tick, "unfinished")).catch(() => {});',
    },
    {
      bug: "a caller without atMostOnce takes over an unfinished tick",
      file: RUN_ONCE,
      original: 'if (state === "unfinished")',
      planted: 'if (state === "unfinished" && atMostOnce)',
    },
    {
      bug: "a later tick turns unfinished ticks into completed ones",
      file: TICKS,
      original: "else unfinished = [...unfinished, tick];",
      planted: "else unfinished = [tick];",
    },
    {
      bug: "an unfinished tick is reported as the last completed one",
      file: TICKS,
      original: "else unfinished = [...unfinished, tick];",
      planted: "else unfinished = [...unfinished, (last = tick)];",
    },
    {
      bug: "the tick of a body that saw its signal abort is recorded late",
      file: RUN_ONCE,
      original: "!hasExpired || !progress.isFinished ||",
      planted: "!hasExpired ||",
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
