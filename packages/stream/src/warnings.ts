// Warnings about programs that probably give wrong results. They are not errors, because a correct
// program can do each of these things.
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { isPromiseLike } from "./async/is-promise-like.ts";

/** Unix times from 2001 to 2096 in seconds. As milliseconds, they are five weeks of early 1970. */
const UNIX_SECONDS = { min: 1e9, max: 4e9 };
/** The year 5138 in milliseconds, and 1973 in microseconds. */
const MIN_UNIX_MICROSECONDS = 1e14;

export function warnNoSink(id: string): void {
  emitWarning(
    "QUORATE_STREAM_NO_SINK",
    `the output of ${id} reaches no sink and is discarded; end the stream with .to(sink, id)`,
    { operator: id },
  );
}

export function warnDiscardedState(id: string, states: readonly string[]): void {
  const names = states.length > 0 ? ` (${states.join(", ")})` : "";
  emitWarning(
    "QUORATE_STREAM_DISCARDED_STATE",
    `${id} starts without its stored state${names}, because it is now another ` +
      "kind of operator or has other state names. If you need that state, run the earlier " +
      "program from a savepoint, or process the input again",
    { operator: id, states },
  );
}

export function warnNoEventTime(id: string, source: string): void {
  emitWarning(
    "QUORATE_STREAM_EVENT_TIME",
    `${id} uses event time, but all records of ${source} have the timestamp 0; ` +
      "pass { watermarks: boundedDisorder(timestampOf, boundMs) } to from()",
    { operator: id, source },
  );
}

export function warnTableNotLoaded(id: string, source: string): void {
  emitWarning(
    "QUORATE_STREAM_EVENT_TIME",
    `${id} has waited a minute for the table ${source}, which has neither ended nor reported that ` +
      "it is loaded. If it never ends, pass { loadedAfterMs } to from(), so that a pause of that " +
      "length ends the wait, or let a custom source yield a batch with hasMore: false",
    { operator: id, source },
  );
}

export function warnNotCaughtUp(source: string, split: string): void {
  emitWarning(
    "QUORATE_STREAM_EVENT_TIME",
    `${split && `split ${split} of `}source ${source} has not reported for a minute that it is ` +
      "caught up, so its windows stay open despite followClock. Check for an outage or an open " +
      "transaction. A source that never sets caughtUpAtMs on a batch does not support followClock",
    { source, split },
  );
}

/** Warns if an operator's first watermark looks like a Unix time in another unit. */
export function warnIfNotMilliseconds(id: string, timeMs: number): void {
  const isSeconds = timeMs >= UNIX_SECONDS.min && timeMs < UNIX_SECONDS.max;
  if (!isSeconds && !(timeMs >= MIN_UNIX_MICROSECONDS && timeMs < Infinity)) return;
  emitWarning(
    "QUORATE_STREAM_EVENT_TIME",
    `${id} reached the event time ${timeMs}, which looks like ` +
      `${isSeconds ? "seconds" : "microseconds or nanoseconds"}; timestamps must be milliseconds`,
    { operator: id },
  );
}

export function warnFutureTime(id: string, watermarkMs: number, maxAheadMs: number): void {
  emitWarning(
    "QUORATE_STREAM_EVENT_TIME",
    `a record of ${id} would advance the watermark to ${describeTime(watermarkMs)}, more than ` +
      `${maxAheadMs} ms ahead of the clock. Such records are processed but do not advance it, ` +
      "unless the limit is the default and they continue for days at the source's pace; " +
      "if their timestamps are right, raise maxAheadMs in the watermark options",
    { operator: id },
  );
}

/** Formats a time as a UTC date, or as a number if no date can represent it. */
export function describeTime(ms: number): string {
  return new Date(ms).toJSON() ?? String(ms);
}

export function warnIfPromise(name: string, returned: unknown): void {
  if (!isPromiseLike(returned)) return;
  emitWarning(
    "QUORATE_STREAM_RETURN_VALUE",
    `${name} returned a promise, which is not awaited; use asyncMap to await calls`,
    { operator: name },
  );
}

/** Wraps a function whose results become records, to apply `warnIfPromise` to the first one. */
export function checkingFirstResult<Arguments extends readonly unknown[], Out>(
  name: string,
  produce: (...values: Arguments) => Out,
): (...values: Arguments) => Out {
  let isFirst = true;
  return (...values) => {
    const result = produce(...values);
    if (isFirst) warnIfPromise(name, result);
    isFirst = false;
    return result;
  };
}

/** Returns a function that applies `warnIfPromise` to results, until it has warned once. */
export function promiseWarner(name: string): (returned: unknown) => void {
  let hasWarned = false;
  return (returned) => {
    if (hasWarned || !isPromiseLike(returned)) return;
    hasWarned = true;
    warnIfPromise(name, returned);
  };
}

export function warnLateRejection(callback: string, error: unknown): void {
  emitWarning(
    "QUORATE_STREAM_CALLBACK",
    `${callback} rejected after the run had ended: ${messageOf(error)}`,
    { callback, err: error },
  );
}

export function warnIgnoredRecords(id: string): void {
  emitWarning(
    "QUORATE_STREAM_RETURN_VALUE",
    `${id} returned records, which are ignored because its function has the second parameter ` +
      "emit; call emit, or remove that parameter",
    { operator: id },
  );
}

export function warnOpenWindows(id: string, keys: number): void {
  emitWarning(
    "QUORATE_STREAM_OPEN_WINDOWS",
    `the input ended while ${id} had open processing-time windows for ${keys} key(s), so this ` +
      "run does not emit their results; use event-time windows for input that ends",
    { operator: id },
  );
}

export function warnIncompleteCounts(id: string, keys: number): void {
  emitWarning(
    "QUORATE_STREAM_OPEN_WINDOWS",
    `the input ended while ${id} had incomplete count windows for ${keys} key(s), so this run ` +
      "does not emit their records; countWindow(size, { emitsRest: true }) emits the windows " +
      "that get a record while it is set",
    { operator: id },
  );
}

export function warnNoTrigger(): void {
  emitWarning(
    "QUORATE_STREAM_OPEN_WINDOWS",
    "global() windows never emit without a trigger; add .trigger(...) or use countWindow",
  );
}

/**
 * Wraps the key functions of a join, to warn once if the first keys of its two sides have different
 * types. The string "7" from a CSV file never matches the number 7 from a JSON file.
 */
export function comparingKeyTypes<K, Left, Right>(
  kind: string,
  left: (value: Left) => K,
  right: (value: Right) => K,
): { readonly left: (value: Left) => K; readonly right: (value: Right) => K } {
  const types: { left?: string; right?: string } = {};
  const compare = (side: keyof typeof types, key: K): K => {
    if (key === undefined || key === null) return key;
    types[side] = typeof key;
    if (types.left && types.right && types.left !== types.right) {
      emitWarning(
        "QUORATE_STREAM_KEY_TYPES",
        `${kind} has ${types.left} keys on the left and ${types.right} keys on the right, which ` +
          "never match; convert one side in keyBy",
        { operator: kind },
      );
    }
    return key;
  };
  return {
    left: (value) => (types.left ? left(value) : compare("left", left(value))),
    right: (value) => (types.right ? right(value) : compare("right", right(value))),
  };
}

/** Wraps `idOf`, to warn once if its IDs have different types, as a row and its tombstone can. */
export function comparingIdTypes<T, Id>(idOf: (record: T) => Id): (record: T) => Id {
  let firstType: string | undefined;
  let hasWarned = false;
  return (record) => {
    const id = idOf(record);
    if (id === undefined || id === null || hasWarned) return id;
    firstType ??= typeof id;
    if (typeof id === firstType) return id;
    hasWarned = true;
    emitWarning(
      "QUORATE_STREAM_KEY_TYPES",
      `a side of tableJoin has ${firstType} and ${typeof id} IDs, which never replace or delete ` +
        "each other's rows; convert them in idOf",
      { operator: "tableJoin" },
    );
    return id;
  };
}
