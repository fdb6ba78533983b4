import type { Clock } from "@quorate/runtime";
import { is, required, type Rule } from "@quorate/runtime/options/internal";
import { LockError } from "../lock-error.ts";
import { validate } from "../options.ts";

/**
 * Identifies one run of a job. Every instance must arrive at the same tick.
 *
 * - A `Date`: the scheduled time, in whole seconds. It equals the number `date.getTime()`.
 * - An integer that grows from run to run.
 * - A string of up to 64 bytes, such as `"2030-01-31"`.
 * - `{ periodMs }`: the start of the current period, a multiple of `periodMs` since 1970 UTC. A call
 *   up to 100 ms early counts as the next period. Use it with a scheduler that does not pass the
 *   scheduled time.
 */
export type Tick = Date | number | string | { readonly periodMs: number };

const MAX_STRING_BYTES = 64;
/** A timer can fire slightly before its wall-clock time, which would select the previous period. */
const MAX_EARLY_MS = 100;

const TICK: Rule = {
  expected: `a valid Date, an integer, a string of 1 to ${MAX_STRING_BYTES} bytes as JSON, or { periodMs }`,
  accepts: (tick) => {
    if (tick instanceof Date) return !Number.isNaN(tick.getTime());
    if (typeof tick !== "string") return Number.isSafeInteger(tick);
    // Escapes count, because they take space in the record.
    return tick !== "" && Buffer.byteLength(JSON.stringify(tick).slice(1, -1)) <= MAX_STRING_BYTES;
  },
};

/**
 * Returns the form in which a tick is stored.
 *
 * @throws {LockError} `invalid-option`.
 */
export function resolveTick(tick: Tick, clock: Clock): number | string {
  if (typeof tick === "object" && tick !== null && !(tick instanceof Date)) {
    const rules = { periodMs: required(is.integer({ min: 1 })) };
    const { periodMs } = validate.options("the tick of once", tick, rules);
    const nowMs = clock.wallTime() + Math.min(MAX_EARLY_MS, periodMs / 10);
    return Math.floor(nowMs / periodMs) * periodMs;
  }
  validate.argument("tick", tick, TICK);
  if (!(tick instanceof Date)) return tick;
  if (tick.getMilliseconds() === 0) return tick.getTime();
  throw new LockError(
    "invalid-option",
    `the tick ${tick.toISOString()} is not a whole second. The current time differs between ` +
      "instances, so each would run the job. Pass the scheduled time or { periodMs }",
  );
}
