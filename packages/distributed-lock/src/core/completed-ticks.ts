/** Maximum number of ticks of each type in a record. With both lists full, it has under 4 KiB. */
export const REMEMBERED_TICKS = 40;

const FORMAT_VERSION = 1;

/** The ticks that a job has completed, as stored in the record of its queue. */
export class CompletedTicks {
  static readonly NONE: CompletedTicks = new CompletedTicks([], []);

  /**
   * The largest completed numeric ticks, in ascending order. One tick from a wrong clock thus
   * blocks no other.
   */
  readonly #numbers: readonly number[];
  /** The most recently completed string ticks. Strings have no order. */
  readonly #strings: readonly string[];

  private constructor(numbers: readonly number[], strings: readonly string[]) {
    this.#numbers = numbers;
    this.#strings = strings;
  }

  /** Returns `undefined` if the record is corrupt or has another format version. */
  static parse(record: string): CompletedTicks | undefined {
    try {
      const { version, numbers, strings } = JSON.parse(record) as Record<string, unknown>;
      const isValid =
        version === FORMAT_VERSION &&
        Array.isArray(numbers) &&
        numbers.every(Number.isSafeInteger) &&
        Array.isArray(strings) &&
        strings.every((tick) => typeof tick === "string");
      return isValid ? new CompletedTicks(numbers as number[], strings) : undefined;
    } catch {
      return undefined;
    }
  }

  /** `too-old` means that the tick may have been completed and then evicted. */
  stateOf(tick: number | string): "completed" | "open" | "too-old" {
    if (typeof tick === "string") return this.#strings.includes(tick) ? "completed" : "open";
    if (this.#numbers.includes(tick)) return "completed";
    const isFull = this.#numbers.length >= REMEMBERED_TICKS;
    return isFull && tick < this.#numbers[0]! ? "too-old" : "open";
  }

  with(tick: number | string): CompletedTicks {
    if (typeof tick === "string") {
      return new CompletedTicks(this.#numbers, [...this.#strings, tick].slice(-REMEMBERED_TICKS));
    }
    const numbers = [...this.#numbers, tick].toSorted((a, b) => a - b);
    return new CompletedTicks(numbers.slice(-REMEMBERED_TICKS), this.#strings);
  }

  serialize(): string {
    const record = { version: FORMAT_VERSION, numbers: this.#numbers, strings: this.#strings };
    return JSON.stringify(record);
  }
}
