/** Maximum number of ticks of each type in a record. With both lists full, it has under 4 KiB. */
export const REMEMBERED_TICKS = 40;

const VERSION = 1;
/** Written only while a tick is unfinished, because a reader of version 1 would call it completed. */
const VERSION_WITH_UNFINISHED = 2;

interface Ticks {
  /**
   * The largest numeric ticks, in ascending order. With only a maximum, one tick from a clock that
   * is ahead would block all correct ticks below it.
   */
  readonly numbers: readonly number[];
  /** The most recent string ticks. Strings have no order. */
  readonly strings: readonly string[];
  /** The listed ticks that have started but not completed. They are stored as list positions. */
  readonly unfinished: readonly (number | string)[];
  readonly last: number | string | undefined;
}

/**
 * The ticks (IDs of scheduled runs) of a job that must not run again, as stored in the record of
 * its queue.
 */
export class CompletedTicks {
  static readonly NONE: CompletedTicks = new CompletedTicks({
    numbers: [],
    strings: [],
    unfinished: [],
    last: undefined,
  });

  readonly #ticks: Ticks;

  private constructor(ticks: Ticks) {
    this.#ticks = ticks;
  }

  /** Returns `undefined` if the record is corrupt or has another format version. */
  static parse(record: string): CompletedTicks | undefined {
    try {
      const stored = JSON.parse(record) as Record<string, unknown>;
      const { version, numbers, strings, unfinished: positions, last } = stored;
      if (!isListOf(numbers, isInteger) || !isListOf(strings, isString)) return undefined;
      if (last !== undefined && !isInteger(last) && !isString(last)) return undefined;
      if (version === VERSION) {
        const newest = numbers.at(-1) ?? strings.at(-1);
        return new CompletedTicks({ numbers, strings, unfinished: [], last: last ?? newest });
      }
      if (version !== VERSION_WITH_UNFINISHED || !isListOf(positions, isInteger)) return undefined;
      const listed = [...numbers, ...strings];
      const unfinished = positions.map((position) => listed[position]);
      if (!unfinished.every((tick) => tick !== undefined)) return undefined;
      return new CompletedTicks({ numbers, strings, unfinished, last });
    } catch {
      return undefined;
    }
  }

  /** The tick that completed most recently. */
  get last(): number | string | undefined {
    return this.#ticks.last;
  }

  /** `too-old` means that the tick may have run and then been evicted. */
  stateOf(tick: number | string): "completed" | "unfinished" | "open" | "too-old" {
    const { numbers, strings, unfinished } = this.#ticks;
    if (unfinished.includes(tick)) return "unfinished";
    if (typeof tick === "string") return strings.includes(tick) ? "completed" : "open";
    if (numbers.includes(tick)) return "completed";
    return numbers.length >= REMEMBERED_TICKS && tick < numbers[0]! ? "too-old" : "open";
  }

  /** Adds a tick that is `open`. */
  with(tick: number | string, state: "completed" | "unfinished"): CompletedTicks {
    let { numbers, strings, unfinished, last } = this.#ticks;
    if (typeof tick === "string") strings = [...strings, tick].slice(-REMEMBERED_TICKS);
    else numbers = [...numbers, tick].toSorted((a, b) => a - b).slice(-REMEMBERED_TICKS);
    if (state === "completed") last = tick;
    else unfinished = [...unfinished, tick];
    unfinished = [...numbers, ...strings].filter((listed) => unfinished.includes(listed));
    return new CompletedTicks({ numbers, strings, unfinished, last });
  }

  /** Adds an `open` tick that completed some time ago. It does not move `last` backward. */
  withLate(tick: number | string): CompletedTicks {
    const { last = tick } = this.#ticks;
    const added = this.with(tick, "completed");
    return last > tick ? new CompletedTicks({ ...added.#ticks, last }) : added;
  }

  serialize(): string {
    const { numbers, strings, last } = this.#ticks;
    const record = { version: VERSION, numbers, strings, last };
    const unfinished = this.#ticks.unfinished.map((tick) => [...numbers, ...strings].indexOf(tick));
    if (unfinished.length === 0) return JSON.stringify(record);
    return JSON.stringify({ ...record, version: VERSION_WITH_UNFINISHED, unfinished });
  }
}

function isListOf<T>(value: unknown, isItem: (item: unknown) => item is T): value is T[] {
  return Array.isArray(value) && value.every(isItem);
}

function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

function isString(value: unknown): value is string {
  return typeof value === "string";
}
