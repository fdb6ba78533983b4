import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { TIME_DOMAIN } from "../../base/check-values.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import type { TimeDomain } from "../state/key-timer.ts";
import type { Window } from "./window.ts";

/** Decides which windows a record belongs to. */
export interface WindowAssigner {
  /** With `"processing"`, `assign` receives the machine's time instead of the record's. */
  readonly domain: TimeDomain;
  /** True if overlapping windows of one key merge, as sessions do. */
  readonly isMerging: boolean;
  /** Describes the assigner in errors about incompatible checkpoints. */
  readonly name?: string;
  assign(timeMs: number): readonly Window[];
}

export interface WindowOptions {
  /**
   * Shifts the windows, which otherwise start at multiples of their size or slide. For example,
   * `-8 * 3_600_000` aligns daily windows with midnight in UTC+8.
   *
   * @default 0
   */
  readonly offsetMs?: number;
  /**
   * Whether windows follow the records' timestamps or the machine's clock.
   *
   * @default "event"
   */
  readonly domain?: TimeDomain;
}

export const ASSIGNER: Rule = is.object("a window assigner such as tumbling(60_000)", ["assign"]);

const RULES: OptionRules<WindowOptions> = {
  offsetMs: is.number(),
  domain: TIME_DOMAIN,
};

/** Consecutive windows of `sizeMs` that do not overlap. */
export function tumbling(sizeMs: number, options: WindowOptions = {}): WindowAssigner {
  validate.argument("sizeMs", sizeMs, is.positiveNumber);
  const { offsetMs = 0, domain = "event" } = validate.options("tumbling", options, RULES);
  // Consecutive records usually share a window, so the last one is reused.
  let windows: readonly [Window] = [{ startMs: Infinity, endMs: Infinity }];
  return {
    domain,
    isMerging: false,
    name: `tumbling(${sizeMs}${describeOffset(offsetMs)})`,
    assign(timeMs) {
      const [{ startMs, endMs }] = windows;
      if (timeMs >= startMs && timeMs < endMs) return windows;
      const fromMs = startOf(timeMs, sizeMs, offsetMs);
      windows = [{ startMs: fromMs, endMs: fromMs + sizeMs }];
      return windows;
    },
  };
}

/** Each window of a record costs a few hundred bytes. */
const MAX_WINDOWS_PER_RECORD = 100_000;

const slidingAssigners = new WeakSet<WindowAssigner>();

/**
 * Windows of `sizeMs` that start every `slideMs`. A record is in `sizeMs / slideMs` of them, which
 * may be at most 100,000.
 */
export function sliding(
  sizeMs: number,
  slideMs: number,
  options: WindowOptions = {},
): WindowAssigner {
  validate.argument("sizeMs", sizeMs, is.positiveNumber);
  validate.argument("slideMs", slideMs, is.positiveNumber);
  if (sizeMs / slideMs > MAX_WINDOWS_PER_RECORD) {
    const message = `sliding(${sizeMs}, ${slideMs}) would put each record into more than ${MAX_WINDOWS_PER_RECORD} windows; raise slideMs`;
    throw new StreamError("invalid-option", message);
  }
  const { offsetMs = 0, domain = "event" } = validate.options("sliding", options, RULES);
  // Consecutive records usually share their windows, so the last list is reused.
  const isMultiple = sizeMs % slideMs === 0;
  let lastStartMs = Infinity;
  let windows: Window[] = [];
  /** The start of the latest window that ends too early for the list. */
  let beforeMs = Infinity;
  const assigner: WindowAssigner = {
    domain,
    isMerging: false,
    name: `sliding(${sizeMs}, ${slideMs}${describeOffset(offsetMs)})`,
    assign(timeMs) {
      let startMs = startOf(timeMs, slideMs, offsetMs);
      if (startMs === lastStartMs) {
        if (isMultiple) return windows;
        const earliestMs = windows.at(-1)?.startMs ?? Infinity;
        if (beforeMs <= timeMs - sizeMs && earliestMs > timeMs - sizeMs) return windows;
      }
      // Subtracting the slide from such a number has no effect, so the loop would never end.
      if (Math.abs(timeMs) * Number.EPSILON > slideMs) {
        const message = `the timestamp ${timeMs} is too large for a slide of ${slideMs} ms; timestamps must be milliseconds`;
        throw new StreamError("invalid-timestamp", message);
      }
      lastStartMs = startMs;
      windows = [];
      for (; startMs > timeMs - sizeMs; startMs -= slideMs) {
        windows.push({ startMs, endMs: startMs + sizeMs });
      }
      beforeMs = startMs;
      return windows;
    },
  };
  slidingAssigners.add(assigner);
  return assigner;
}

/** Whether `sliding` made the assigner, so that it returns consecutive windows, latest first. */
export function isSliding(assigner: WindowAssigner): boolean {
  return slidingAssigners.has(assigner);
}

/** Windows that stay open while the records of a key are less than `gapMs` apart. */
export function session(
  gapMs: number,
  options: Pick<WindowOptions, "domain"> = {},
): WindowAssigner {
  validate.argument("gapMs", gapMs, is.positiveNumber);
  const { domain = "event" } = validate.options("session", options, { domain: RULES.domain });
  return {
    domain,
    isMerging: true,
    name: `session(${gapMs})`,
    assign: (timeMs) => [{ startMs: timeMs, endMs: timeMs + gapMs }],
  };
}

/** One window per key that never ends. It needs a trigger. */
export function global(): WindowAssigner {
  const windows = [{ startMs: 0, endMs: Infinity }];
  return { domain: "event", isMerging: false, name: "global()", assign: () => windows };
}

/** Whether the assigner's windows have no end time. */
export function isEndless(assigner: WindowAssigner): boolean {
  return !assigner.isMerging && assigner.assign(0)[0]?.endMs === Infinity;
}

function describeOffset(offsetMs: number): string {
  return offsetMs === 0 ? "" : `, offset ${offsetMs}`;
}

function startOf(timeMs: number, everyMs: number, offsetMs: number): number {
  return Math.floor((timeMs - offsetMs) / everyMs) * everyMs + offsetMs;
}
