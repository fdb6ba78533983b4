import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { Decimal } from "./decimal.ts";
import {
  comparable,
  keyOfValue,
  negativeCount,
  outlineOf,
  type Row,
  TIME,
  type Value,
  viewError,
} from "./rows.ts";
import type { StateSize } from "./state-size.ts";

type Present = NonNullable<Value>;

/** The state of one aggregate in one group. It never receives NULL. */
export interface Accumulator {
  /** Adds `weight` copies of a value, or removes them if it is negative. */
  add(value: Present, weight: number, row: Row): void;
  /** @param group Describes the group for an error. */
  result(group: () => string): Value;
}

export class Count implements Accumulator {
  #count = 0;

  add(_: Present, weight: number): void {
    this.#count += weight;
  }

  result(): Value {
    return this.#count;
  }
}

/** Exact, because a rounding error would remain after its row was removed. */
export class Sum implements Accumulator {
  protected count = 0;
  readonly #column: string;
  #integers = 0n;
  #decimals: Decimal | undefined;

  constructor(column: string) {
    this.#column = column;
  }

  add(value: Present, weight: number): void {
    this.count += weight;
    if (value instanceof Decimal) {
      this.#decimals = value.times(BigInt(weight)).plus(this.#decimals ?? 0n);
    } else if (typeof value === "bigint" || Number.isSafeInteger(value)) {
      this.#integers += BigInt(value as number) * BigInt(weight);
    } else {
      throw viewError(
        `cannot add up ${this.#column}, which is ${outlineOf(value)}. Only integers and ` +
          "decimals have an exact sum, so convert it with Decimal.from in select",
      );
    }
  }

  result(): bigint | Decimal | null {
    return this.count === 0 ? null : (this.#decimals?.plus(this.#integers) ?? this.#integers);
  }
}

export class Average extends Sum {
  override result(): Decimal | null {
    const sum = super.result();
    return sum === null ? null : Decimal.from(sum).dividedBy(this.count);
  }
}

interface Counted {
  readonly value: Present;
  count: number;
}

export class DistinctCount implements Accumulator {
  readonly #values = new Map<unknown, Counted>();
  readonly #column: string;
  readonly #size: StateSize;

  constructor(column: string, size: StateSize) {
    this.#column = column;
    this.#size = size;
  }

  /** Returns the value's entry if it is new. */
  add(value: Present, weight: number): Counted | undefined {
    const key = keyOfValue(comparable(value, this.#column));
    const known = this.#values.get(key);
    const entry = known ?? { value, count: 0 };
    entry.count += weight;
    if (entry.count < 0) throw negativeCount();
    if (entry.count === 0) {
      this.#size.remove(key);
      this.#values.delete(key);
    }
    if (known) return undefined;
    this.#size.add(key);
    this.#values.set(key, entry);
    return entry;
  }

  result(): number {
    return this.#values.size;
  }
}

/**
 * `min` or `max`, from a heap of the distinct values. Deletion is lazy: a removed value stays in
 * the heap with a count of 0 until it reaches the top, or such entries are the majority.
 */
export class Extreme implements Accumulator {
  readonly #column: string;
  readonly #values: DistinctCount;
  readonly #heap: MinHeap<Counted>;

  constructor(kind: "min" | "max", column: string, size: StateSize) {
    this.#column = column;
    this.#values = new DistinctCount(column, size);
    this.#heap = new MinHeap(
      kind === "min" ? (a, b) => isLess(a.value, b.value) : (a, b) => isLess(b.value, a.value),
    );
  }

  add(value: Present, weight: number): void {
    if (typeof value === "string" && !TIME.test(value)) {
      throw viewError(
        `cannot find the minimum or maximum of ${this.#column}, because the order of text depends ` +
          "on a collation. Use a number, a date or a timestamp",
      );
    }
    const added = this.#values.add(value, weight);
    if (added) this.#heap.push(added);
    if (this.#heap.size > 2 * this.#values.result()) this.#heap.retain(({ count }) => count > 0);
  }

  result(): Value {
    while (this.#heap.peek()?.count === 0) this.#heap.pop();
    return this.#heap.peek()?.value ?? null;
  }
}

/**
 * Orders numbers or times as PostgreSQL does, where NaN is greater than every number. The text of a
 * time sorts correctly only within a year, so years are compared first.
 */
export function isLess(a: Present, b: Present): boolean {
  if (a instanceof Decimal || b instanceof Decimal)
    return Decimal.from(a as Decimal).compare(b as Decimal) < 0;
  const years = typeof a === "string" ? yearOf(a) - yearOf(b as string) : 0;
  if (years) return years < 0;
  return a < b || (Number.isNaN(b) && !Number.isNaN(a));
}

/** NaN for the two infinities, whose text sorts before and after all digits. */
function yearOf(time: string): number {
  return Number.parseInt(time, 10) * (time.endsWith("BC") ? -1 : 1);
}
