import { is } from "@quorate/runtime/options/internal";
import { TIME_DOMAIN } from "../../base/check-values.ts";
import { validate } from "../../base/stream-error.ts";
import type { TimeDomain } from "../state/key-timer.ts";
import { lastMs, type Window } from "./window.ts";

/** A trigger's decision. `fire` emits the window's result, and `purge` discards its contents. */
export type TriggerResult = "continue" | "fire" | "purge" | "fire-and-purge";

/** The window that a trigger is deciding about. */
export interface TriggerContext {
  readonly window: Window;
  /**
   * The clock that ends the window.
   *
   * @default "event"
   */
  readonly domain?: TimeDomain;
  /** Number of records since the last purge. */
  readonly count: number;
  readonly watermarkMs: number;
  readonly processingTimeMs: number;
  /** Sets a timer that calls `onTimer`, unless the window has been removed by then. */
  setTimer(domain: TimeDomain, timeMs: number): void;
}

/** Decides when a window emits. A trigger must be stateless, and rely on its context. */
export interface Trigger<T> {
  /** The number of records at which the trigger purges a window, if that is constant. */
  readonly count?: number;
  /** Whether its event-time timers also fire at the end of a run that keeps windows open. @internal */
  readonly firesAtEveryEnd?: boolean;
  /** Called after a record was added, and after any merge of windows that it caused. */
  onRecord(value: T, timestampMs: number, context: TriggerContext): TriggerResult;
  onTimer(domain: TimeDomain, timeMs: number, context: TriggerContext): TriggerResult;
}

/** Fires when the watermark passes the window's end, and again for each allowed late record. */
export const eventTimeTrigger: Trigger<unknown> = {
  onRecord(_, __, context) {
    const endsMs = lastMs(context.window);
    if (endsMs <= context.watermarkMs) return "fire";
    context.setTimer("event", endsMs);
    return "continue";
  },
  onTimer: (domain, timeMs, { window }) =>
    domain === "event" && timeMs === lastMs(window) ? "fire" : "continue",
};

/** Fires when the machine's clock passes the window's end. */
export const processingTimeTrigger: Trigger<unknown> = {
  onRecord(_, __, context) {
    context.setTimer("processing", lastMs(context.window));
    return "continue";
  },
  onTimer: (domain, timeMs, { window }) =>
    domain === "processing" && timeMs === lastMs(window) ? "fire" : "continue",
};

/** Never fires. */
export const neverTrigger: Trigger<unknown> = {
  onRecord: () => "continue",
  onTimer: () => "continue",
};

/** Fires and purges a window whenever it has `count` records. */
export function countTrigger(count: number): Trigger<unknown> {
  validate.argument("count", count, is.number({ min: 1, max: Infinity }));
  return {
    count,
    onRecord: (_, __, context) => (context.count >= count ? "fire-and-purge" : "continue"),
    onTimer: () => "continue",
  };
}

/** Same as `countTrigger`, but also fires when the input ends, which is an infinite watermark. */
export function countOrEndTrigger(count: number, firesAtEveryEnd = false): Trigger<unknown> {
  const counting = countTrigger(count);
  return {
    count,
    firesAtEveryEnd,
    onRecord(value, timestampMs, context) {
      const result = counting.onRecord(value, timestampMs, context);
      if (result === "continue") context.setTimer("event", Infinity);
      return result;
    },
    onTimer: () => "fire-and-purge",
  };
}

/** Fires after every `count` records without purging. Use an evictor to bound the window. */
export function everyCountTrigger(count: number): Trigger<unknown> {
  validate.argument("count", count, is.integer({ min: 1, max: Infinity }));
  return {
    onRecord: (_, __, context) => (context.count % count === 0 ? "fire" : "continue"),
    onTimer: () => "continue",
  };
}

/**
 * Fires early at each multiple of `everyMs` on the clock of `domain`, and at the window's end.
 * After that, only allowed late records make the window fire.
 *
 * Modeled on Flink's `ContinuousEventTimeTrigger` and `ContinuousProcessingTimeTrigger` (1.13.6).
 *
 * @param options With `repeats: false`, an early result is emitted only if records arrived since
 *   the previous one. The default is `true`.
 */
export function continuousTrigger(
  everyMs: number,
  domain: TimeDomain,
  options: { readonly repeats?: boolean } = {},
): Trigger<unknown> {
  validate.argument("everyMs", everyMs, is.positiveNumber);
  validate.argument("domain", domain, TIME_DOMAIN);
  const { repeats = true } = validate.options("continuousTrigger", options, {
    repeats: is.boolean,
  });
  const setNext = (afterMs: number, context: TriggerContext): void => {
    const timeMs = (Math.floor(afterMs / everyMs) + 1) * everyMs;
    const isBeforeEnd = domain !== windowDomain(context) || timeMs < lastMs(context.window);
    if (isBeforeEnd) context.setTimer(domain, timeMs);
  };
  return {
    onRecord(_, timestampMs, context) {
      if (isComplete(context)) return "fire";
      context.setTimer(windowDomain(context), lastMs(context.window));
      setNext(domain === "event" ? timestampMs : context.processingTimeMs, context);
      return "continue";
    },
    onTimer(timerDomain, timeMs, context) {
      const endMs = lastMs(context.window);
      if (timerDomain === windowDomain(context) && timeMs >= endMs)
        return timeMs === endMs ? "fire" : "continue";
      if (timerDomain !== domain || timeMs % everyMs !== 0) return "continue";
      // The watermark may have completed the window since this processing-time timer was set.
      if (timerDomain !== windowDomain(context) && isComplete(context)) return "continue";
      // At the end of the input, a global window would fire forever. Its timer at Infinity remains.
      if (endMs === Infinity && context.watermarkMs === Infinity) return "continue";
      // The clock may have jumped by days, for example during downtime. Skip the missed intervals.
      const nowMs = domain === "event" ? timeMs : Math.max(timeMs, context.processingTimeMs);
      if (repeats) setNext(nowMs, context);
      return "fire";
    },
  };
}

function windowDomain({ domain = "event" }: TriggerContext): TimeDomain {
  return domain;
}

function isComplete(context: TriggerContext): boolean {
  return windowDomain(context) === "event" && lastMs(context.window) <= context.watermarkMs;
}
