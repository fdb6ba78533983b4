import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { POSITIVE_OR_INFINITY } from "../../base/check-values.ts";
import { validate } from "../../base/stream-error.ts";
import type { Window } from "./window.ts";

/** A record in a window, with its event time. */
export interface WindowElement<T> {
  readonly value: T;
  readonly timestampMs: number;
}

/** Permanently removes elements from a window each time it emits. */
export interface Evictor<T> {
  /** Whether elements are removed before or after the window's function sees them. */
  readonly when: "before" | "after";
  /** The number of elements that the evictor retains, if that is constant. */
  readonly count?: number;
  /** Returns the elements to retain, in order. `elements` are in arrival order. */
  keep<Of extends T>(
    elements: readonly WindowElement<Of>[],
    window: Window,
  ): readonly WindowElement<Of>[];
}

export interface EvictorOptions {
  /**
   * Whether elements are removed before or after the window's function sees them.
   *
   * @default "before"
   */
  readonly when?: "before" | "after";
}

const RULES: OptionRules<EvictorOptions> = { when: is.oneOf("before", "after") };

/** Retains the last `count` elements to arrive. */
export function countEvictor(count: number, options: EvictorOptions = {}): Evictor<unknown> {
  validate.argument("count", count, is.integer({ min: 0 }));
  const { when = "before" } = validate.options("countEvictor", options, RULES);
  return {
    when,
    count,
    keep: (elements) => elements.slice(Math.max(0, elements.length - count)),
  };
}

/** Retains the elements that are less than `spanMs` older than the newest one in the window. */
export function timeEvictor(spanMs: number, options: EvictorOptions = {}): Evictor<unknown> {
  validate.argument("spanMs", spanMs, POSITIVE_OR_INFINITY);
  const { when = "before" } = validate.options("timeEvictor", options, RULES);
  return {
    when,
    keep(elements) {
      const newestMs = elements.reduce(
        (highest, { timestampMs }) => Math.max(highest, timestampMs),
        -Infinity,
      );
      return elements.filter(({ timestampMs }) => timestampMs > newestMs - spanMs);
    },
  };
}
