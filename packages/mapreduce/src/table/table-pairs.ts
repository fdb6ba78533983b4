import { type Codec, type NumberRange, refuse } from "../codec/codec.ts";
import { KeyTable } from "./key-table.ts";
import type { PagedMemory } from "../sort/web-assembly.ts";
import { ByteSink, copy } from "../codec/bytes.ts";
import { writeCombined } from "./folds.ts";
import { padded, VALUE_LENGTH_WORD, VALUE_START_WORD } from "../sort/arena.ts";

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
}

/** Numbers are stored in the entries as floats, and other values in encoded form. */
export function tablePairs<V>(
  value: Codec<V>,
  combine: Combine<V>,
  memory: TableMemory,
): TablePairs<V> {
  if (!value.isNumeric) return new EncodedPairs(value, combine, memory);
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

/**
 * Stores values in encoded form, so that their size is known and the table stays within its memory.
 * A combined value overwrites the old one if it fits, as averages and sketches always do. Otherwise
 * it gets new memory, and the table fills up sooner.
 */
class EncodedPairs<V> implements TablePairs<V> {
  readonly keys: KeyTable;
  readonly maxTextBytes = -1;
  readonly #codec: Codec<V>;
  readonly #combine: Combine<V>;
  /** The key of the pending pair that did not fit. */
  #key: readonly [bytes: Uint8Array, start: number, end: number] | undefined;
  readonly #value = new ByteSink();
  readonly #sink = new ByteSink();

  constructor(codec: Codec<V>, combine: Combine<V>, memory: TableMemory) {
    this.keys = new KeyTable(memory);
    this.#codec = codec;
    this.#combine = combine;
  }

  add(key: Uint8Array, start: number, end: number, value: V): boolean {
    this.#value.length = 0;
    this.#codec.write(value, this.#value);
    if (this.#put(key, start, end)) return true;
    this.#key = [key, start, end];
    return false;
  }

  addWords(): never {
    throw new RangeError("addWords requires numeric values");
  }

  settle(): boolean {
    if (this.#key && !this.#put(...this.#key)) return false;
    this.#key = undefined;
    return true;
  }

  settleAll(): boolean {
    return this.settle();
  }

  #put(key: Uint8Array, start: number, end: number): boolean {
    const valueBytes = this.#value.length;
    const ref = this.keys.find(key, start, end, valueBytes);
    if (ref === 0) return false;
    if (!this.keys.isNew) return this.#combineInto(ref);
    this.#set(ref, this.keys.allocate(valueBytes), this.#value);
    return true;
  }

  /** Returns false and changes nothing if the combined value does not fit. */
  #combineInto(ref: number): boolean {
    const { bytes, words } = this.keys;
    const start = words[2 * ref + VALUE_START_WORD]!;
    const end = start + words[2 * ref + VALUE_LENGTH_WORD]!;
    const left = this.#codec.read(bytes, start, end);
    const value = this.#value;
    const combined = this.#combine(left, this.#codec.read(value.bytes, 0, value.length));
    this.#sink.length = 0;
    writeCombined(this.#codec, combined, this.#sink);
    const fits = this.#sink.length <= padded(end - start);
    const at = fits ? start : this.keys.allocate(this.#sink.length);
    if (at === 0) return false;
    this.#set(ref, at, this.#sink);
    return true;
  }

  #set(ref: number, at: number, from: ByteSink): void {
    const { bytes, words } = this.keys;
    words[2 * ref + VALUE_START_WORD] = at;
    words[2 * ref + VALUE_LENGTH_WORD] = from.length;
    copy(from.bytes, 0, from.length, bytes, at);
  }
}
