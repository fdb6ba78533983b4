import { type Codec, type NumberRange, refuse } from "../codec/codec.ts";
import { KeyTable } from "./key-table.ts";
import type { PagedMemory } from "../sort/web-assembly.ts";
import { ByteSink } from "../codec/bytes.ts";
import { writeCombined } from "../job/folds.ts";
import { copyOf } from "../codec/value-copy.ts";
import { EncodedPairs } from "./encoded-pairs.ts";
import { ObjectPairs } from "./object-pairs.ts";

/** Combines two values of the same key. */
export type Combine<V> = (left: V, right: V) => V;

/** The memory of a table, including the space needed to spill it. */
export interface TableMemory {
  readonly memory: PagedMemory;
  readonly memoryBytes: number;
  /**
   * The number of bins in which numeric pairs are buffered. A power of two.
   *
   * @default one for each 2 MiB of memory, up to 64
   */
  readonly bins?: number;
}

/** Adds pairs to a combine table and stores their values. See `CombineTable` for the methods. */
export interface TablePairs<V> {
  readonly keys: KeyTable;
  /** The maximum length of a text for `addWords`. Negative if texts are not supported. */
  readonly maxTextBytes: number;
  /** @throws The codec's error if the value is invalid. */
  add(key: Uint8Array, start: number, end: number, value: V): boolean;
  addWords(text: Uint8Array, start: number, end: number, value: V): boolean;
  settle(): boolean;
  settleAll(): boolean;
  /** Encodes the value of an entry. Present if the entries hold numbers. */
  readonly writeNumber?: (value: number, into: ByteSink) => void;
  /** Encodes the value of an entry that is marked `VALUE_ON_HEAP`. */
  readonly writeHeapValue?: (index: number, into: ByteSink) => void;
  /** Called when the entries have been spilled. */
  clear?(): void;
}

/** Stores numbers as floats, values that can be copied as objects, and the rest in encoded form. */
export function tablePairs<V>(
  value: Codec<V>,
  combine: Combine<V>,
  memory: TableMemory,
): TablePairs<V> {
  if (!value.isNumeric) {
    const copy = copyOf(value);
    if (copy) return new ObjectPairs(value, copy, combine, memory);
    return new EncodedPairs(value, combine, memory);
  }
  return new NumberPairs(
    value as Codec<unknown> as Codec<number>,
    combine as Combine<unknown> as Combine<number>,
    memory,
  ) as TablePairs<unknown>;
}

const MAX_BINS = 64;
/** A bin and its part of the table should fit into the processor's caches. */
const BYTES_PER_BIN = 2 ** 21;

/** An empty range, so that the codec validates every value. */
const EMPTY_RANGE: NumberRange = { least: Infinity, most: -Infinity, isWhole: false };

interface Pair {
  readonly key: Uint8Array;
  readonly start: number;
  readonly end: number;
  readonly value: number;
}

/**
 * Stores numbers as floats, and adds them to the table in batches. The values of one key are
 * combined in the order in which they were added.
 */
class NumberPairs implements TablePairs<number> {
  readonly keys: KeyTable;
  readonly maxTextBytes: number;
  readonly #codec: Codec<number>;
  readonly #combine: Combine<number>;
  /** A pending pair whose key is too long to be staged. */
  #long: Pair | undefined;
  readonly #range: NumberRange;
  readonly #sink = new ByteSink();

  constructor(codec: Codec<number>, combine: Combine<number>, memory: TableMemory) {
    const { bins = binsFor(memory.memoryBytes) } = memory;
    this.keys = new KeyTable({ ...memory, numbers: { combine, bins } });
    this.maxTextBytes = this.keys.maxStagedBytes;
    this.#codec = codec;
    this.#range = codec.range ?? EMPTY_RANGE;
    this.#combine = combine;
  }

  add(key: Uint8Array, start: number, end: number, value: number): boolean {
    this.#check(value);
    if (end - start <= this.maxTextBytes) return this.keys.stage(key, start, end, value);
    this.#long = { key, start, end, value };
    return false;
  }

  addWords(text: Uint8Array, start: number, end: number, value: number): boolean {
    this.#check(value);
    return this.keys.stage(text, start, end, value, true);
  }

  settle(): boolean {
    if (!this.keys.takeStaged()) return false;
    if (this.#long && !this.#put(this.#long)) return false;
    this.#long = undefined;
    return true;
  }

  settleAll(): boolean {
    return this.settle() && this.keys.settle();
  }

  readonly writeNumber = (value: number, into: ByteSink): void => {
    writeCombined(this.#codec, value, into);
  };

  /**
   * Rejects a value that the codec would reject. This cannot wait for the spill: the table would
   * convert a string or null to a number, and an invalid sum cannot be traced to its record.
   */
  #check(value: number): void {
    const { least, most, isWhole } = this.#range;
    const isNumber = typeof value === "number" && value >= least && value <= most;
    if (isNumber && (!isWhole || Number.isInteger(value))) return;
    this.#sink.length = 0;
    this.#codec.write(value, this.#sink);
    if (typeof value !== "number") refuse(`${this.#codec.name} takes numbers`, value);
  }

  #put({ key, start, end, value }: Pair): boolean {
    const { keys } = this;
    const ref = keys.find(key, start, end, 0);
    if (ref === 0) return false;
    const { floats } = keys;
    floats[ref + 1] = keys.isNew ? value : this.#combine(floats[ref + 1]!, value);
    return true;
  }
}

function binsFor(bytes: number): number {
  return 2 ** Math.floor(Math.log2(Math.max(1, Math.min(bytes / BYTES_PER_BIN, MAX_BINS))));
}
