import { Flag } from "../columns/scanner.ts";
import type { TextColumns } from "../columns/text-columns.ts";
import { VectorRows } from "../columns/vector-rows.ts";
import type { Ranges } from "../text.ts";
import { type LargeIntegers, parseJson } from "./parse-json.ts";

const MAX_NAMES = 64;
/** A shape is given up when it has missed this many records more than it has built. */
const MAX_MISSES = 64;
/** A reader that has given up this many shapes only uses the parser. */
const MAX_SHAPES = 4;

/**
 * Returns what `parseJson` would, for flat objects with the same properties in the same order. It
 * learns those from a record, and then builds the objects from vectors.
 */
export class JsonRows {
  #batch!: Ranges;
  #largeIntegers: LargeIntegers | undefined;
  #rows: VectorRows | undefined;
  #shapes = 0;
  #misses = 0;

  use(batch: Ranges, largeIntegers: LargeIntegers | undefined): void {
    this.#batch = batch;
    this.#largeIntegers = largeIntegers;
    this.#rows?.use(batch);
  }

  /** Returns undefined if the record needs `parseJson`. Pass its result to `learn`. */
  row(index: number): object | undefined {
    try {
      const row = this.#rows?.row(index, Flag.EXACT);
      if (row !== undefined && this.#misses > 0) this.#misses--;
      return row;
    } catch {
      return undefined; // `parseJson` reports it.
    }
  }

  learn(sample: unknown): void {
    if (this.#rows && ++this.#misses < MAX_MISSES) return;
    this.#rows = this.#shapes++ < MAX_SHAPES ? this.#rowsLike(sample) : undefined;
    this.#rows?.use(this.#batch);
    this.#misses = 0;
  }

  #rowsLike(sample: unknown): VectorRows | undefined {
    if (!isNested(sample) || Array.isArray(sample)) return undefined;
    const members = Object.entries(sample);
    if (members.length > MAX_NAMES || members.some(([, value]) => isNested(value)))
      return undefined;
    const fields = members.map(([name, value]) => ({
      name,
      type: typeof value === "number" ? "number" : "text",
    }));
    return new VectorRows(fields, (columns, position, index) =>
      this.#value(columns, position, index),
    );
  }

  #value(columns: TextColumns, position: number, index: number): unknown {
    const source = columns.source(position, index);
    if (source === undefined) return columns.string(position, index);
    if (source === "null") return null;
    if (source === "true" || source === "false") return source === "true";
    return parseJson(source, this.#largeIntegers);
  }
}

function isNested(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
