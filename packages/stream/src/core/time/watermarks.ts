import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { checkFunction } from "../../base/check-function.ts";
import { POSITIVE_OR_INFINITY } from "../../base/check-values.ts";
import { StreamError, validate } from "../../base/stream-error.ts";

/**
 * Extracts event time from records and derives watermarks. Without `followClock`, it depends only
 * on the records, so a replay produces the same watermarks at the same positions.
 */
export interface WatermarkStrategy<T> {
  /** Returns a record's event time, in milliseconds. */
  readonly timestampOf: (value: T) => number;
  /** Returns the watermark after a record. It is ignored unless it exceeds the previous one. */
  readonly after: (value: T, timestampMs: number) => number;
  /**
   * Processing time without a record after which a split is idle, in ms. May be `Infinity`.
   *
   * Time during which the source was not read, as at startup or under backpressure, does not count.
   */
  readonly idleAfterMs: number;
  /** See `WatermarkOptions.maxAheadMs`. @default Infinity */
  readonly maxAheadMs?: number;
  /** Returns the watermark of a split that was caught up at this wall time. @internal */
  readonly atClock?: (caughtUpAtMs: number) => number;
}

export interface WatermarkOptions {
  /**
   * Processing time without a record after which a split stops holding back the watermark, in ms.
   *
   * @default Infinity
   */
  readonly idleAfterMs?: number;
  /**
   * A record does not advance the watermark to more than this far ahead of the clock, in ms.
   *
   * Set Infinity if the data lies in the future on purpose, or if records that were late before a
   * restart must also be late just after it. `runForTest` applies no limit.
   *
   * @default 15 minutes for `boundedDisorder`, Infinity for `punctuated`
   */
  readonly maxAheadMs?: number;
}

export interface BoundedDisorderOptions extends WatermarkOptions {
  /**
   * Minimum step between watermarks, in ms. Larger steps cost less but delay results.
   *
   * @default 1
   */
  readonly everyMs?: number;
  /**
   * Event time follows the clock, `boundMs` behind it, while the source has verified that it is
   * caught up, so windows close on a quiet stream. A record that reaches the source more than
   * `boundMs` after its timestamp can then be late, although a replay would count it.
   * It cannot be combined with `idleAfterMs`.
   *
   * @default false
   */
  readonly followClock?: boolean;
}

const RULES: OptionRules<WatermarkOptions> = {
  idleAfterMs: POSITIVE_OR_INFINITY,
  maxAheadMs: POSITIVE_OR_INFINITY,
};
const DISORDER_RULES: OptionRules<BoundedDisorderOptions> = {
  ...RULES,
  everyMs: is.positiveNumber,
  followClock: is.boolean,
};

/**
 * Watermarks for records that arrive out of order by at most `boundMs`. A record that is further
 * behind the highest timestamp so far is late. `timestampOf` must return milliseconds.
 */
export function boundedDisorder<T>(
  timestampOf: (value: T) => number,
  boundMs: number,
  options: BoundedDisorderOptions = {},
): WatermarkStrategy<T> {
  checkFunction("timestampOf", timestampOf);
  validate.argument("boundMs", boundMs, is.number({ min: 0 }));
  const checked = validate.options("boundedDisorder", options, DISORDER_RULES);
  const { idleAfterMs = Infinity, everyMs = 1, maxAheadMs = 900_000, followClock } = checked;
  if (followClock && idleAfterMs < Infinity) {
    const message =
      "followClock cannot be combined with idleAfterMs, which would let event time pass an " +
      "unreachable split. Remove idleAfterMs: with followClock, a quiet split holds nothing back";
    throw new StreamError("invalid-option", message);
  }
  // Rounding down to a multiple needs no state, so a replay gives the same watermarks.
  const after: (value: unknown, timestampMs: number) => number =
    everyMs === 1
      ? (_, timestampMs) => timestampMs - boundMs - 1
      : (_, timestampMs) => Math.floor((timestampMs - boundMs) / everyMs) * everyMs - 1;
  return {
    timestampOf,
    idleAfterMs,
    maxAheadMs,
    after,
    ...(followClock && { atClock: (caughtUpAtMs: number) => after(undefined, caughtUpAtMs) }),
  };
}

/** Watermarks that records carry. `watermarkOf` returns `undefined` for a record without one. */
export function punctuated<T>(
  timestampOf: (value: T) => number,
  watermarkOf: (value: T, timestampMs: number) => number | undefined,
  options: WatermarkOptions = {},
): WatermarkStrategy<T> {
  checkFunction("timestampOf", timestampOf);
  checkFunction("watermarkOf", watermarkOf);
  const checked = validate.options("punctuated", options, RULES);
  const { idleAfterMs = Infinity, maxAheadMs = Infinity } = checked;
  return {
    timestampOf,
    idleAfterMs,
    maxAheadMs,
    after: (value, timestampMs) => watermarkOf(value, timestampMs) ?? -Infinity,
  };
}

const NO_EVENT_TIME: WatermarkStrategy<unknown> = {
  timestampOf: () => 0,
  after: () => -Infinity,
  idleAfterMs: Infinity,
};

/** For records without event time. All timestamps are 0, and the only watermark is at the end. */
export function noEventTime<T>(): WatermarkStrategy<T> {
  return { ...NO_EVENT_TIME };
}

export function hasEventTime({ after }: WatermarkStrategy<never>): boolean {
  return after !== NO_EVENT_TIME.after;
}
