import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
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

/** An integer tick that is this close to the wall clock was probably just read from it. */
const JUST_NOW_MS = 2;
/** Smaller ticks are counters. Timestamps in ms have been larger since 2001. */
const MIN_TIMESTAMP = 1e12;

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
  if (typeof tick === "number") warnIfCurrentTime(tick, clock);
  if (!(tick instanceof Date)) return tick;
  if (tick.getMilliseconds() === 0) return tick.getTime();
  throw new LockError(
    "invalid-option",
    `the tick ${tick.toISOString()} is not a whole second. The current time differs between ` +
      "instances, so each would run the job. Pass the scheduled time or { periodMs }",
  );
}

/**
 * Warns if a tick looks like `Date.now()`. This is not an error, because instances can also share a
 * fresh timestamp, for example of an event.
 */
function warnIfCurrentTime(tick: number, clock: Clock): void {
  // A multiple of 10 ms is probably a scheduled time, for which the call is merely punctual.
  const isRawTimestamp = tick >= MIN_TIMESTAMP && tick % 10 !== 0;
  if (!isRawTimestamp || Math.abs(clock.wallTime() - tick) > JUST_NOW_MS) return;
  emitWarning(
    "QUORATE_LOCK_TICK",
    `the tick ${tick} of once() looks like Date.now(), which differs between instances, so each ` +
      "would run the job. Pass the scheduled time or { periodMs }",
    { tick },
  );
}
