import { ByteSink, copy } from "../codec/bytes.ts";
import {
  KEY_OFFSET,
  PARTITION_WORD,
  VALUE_LENGTH_WORD,
  VALUE_ON_HEAP,
  VALUE_START_WORD,
} from "./arena.ts";
import type { RunWriter } from "./run-writer.ts";
import { SORT_CODE } from "./sort-code.ts";
import { addressOf, instantiate, type PagedMemory } from "./web-assembly.ts";

/** The exports of `../../assembly/program/sort.ts`. */
interface SortProgram {
  sort(from: number, to: number, depth: number): void;
  encode(from: number, to: number, chunk: number, chunkBytes: number, hasNumbers: boolean): number;
  readonly encodedBytes: { readonly value: number };
}

/** The entries to write, and the free parts of their arena that the sorter may overwrite. */
export interface Entries {
  /** The number of entries in each partition. */
  readonly counts: Uint32Array;
  /** Calls `visit` with each entry. Entries with equal keys must come in order of address. */
  forEach(visit: (ref: number) => void): void;
  /** The address of `ORDER_BYTES` free bytes per entry, a multiple of 8. */
  readonly order: number;
  /** The address of a buffer for encoded pairs. It comes after all entries and values. */
  readonly chunk: number;
  /** At least `MIN_CHUNK_BYTES`. */
  readonly chunkBytes: number;
}

/** Encodes the values that are not stored in encoded form. */
export interface ValueWriters {
  /** Present if all entries hold numbers. */
  readonly writeNumber?: ((value: number, into: ByteSink) => void) | undefined;
  /** Present if entries may be marked `VALUE_ON_HEAP`. */
  readonly writeHeapValue?: ((index: number, into: ByteSink) => void) | undefined;
}

/** The memory that sorting needs for each entry. */
export const ORDER_BYTES = 8;
/** The program reads and writes up to this many bytes past the end of what it copies. */
export const MIN_CHUNK_BYTES = 16;
/** A larger chunk would not stay in the processor's cache. */
export const MAX_CHUNK_BYTES: number = 32 * 1_024;
/** Maximum size of an encoded number. Must match `assembly/program/sort.ts`. */
const MAX_NUMBER_BYTES = 16;
/** Extracts the `ref` from an item's low word. Sorting overwrites the bits above it. */
const REF_MASK = 2 ** 29 - 1;

/**
 * Sorts the entries of an arena (see `arena.ts`) by partition and key, and writes them as a run.
 * The entries stay in place. The sort moves items of `ORDER_BYTES` instead, each of which holds an
 * entry's `ref`: its address divided by 8.
 */
export class EntrySorter {
  readonly #bytes: Uint8Array;
  readonly #words: Uint32Array;
  readonly #floats: Float64Array;
  readonly #program: SortProgram;
  readonly #writeNumber: ValueWriters["writeNumber"];
  readonly #writeHeapValue: ValueWriters["writeHeapValue"];
  readonly #value = new ByteSink();

  constructor(memory: PagedMemory, { writeNumber, writeHeapValue }: ValueWriters = {}) {
    const { buffer } = memory;
    const bytes = new Uint8Array(buffer);
    const number = this.#value;
    this.#bytes = bytes;
    this.#words = new Uint32Array(buffer);
    this.#floats = new Float64Array(buffer);
    this.#writeNumber = writeNumber;
    this.#writeHeapValue = writeHeapValue;
    const sortItems = (from: number, to: number): void => {
      new BigUint64Array(buffer, addressOf(from), addressOf(to - from) / ORDER_BYTES).sort();
    };
    const encodeNumber = (value: number, at: number): number => {
      number.length = 0;
      writeNumber!(value, number);
      const { length } = number;
      if (length <= MAX_NUMBER_BYTES) copy(number.bytes, 0, length, bytes, addressOf(at));
      return length;
    };
    const imports = { sort: { sortItems, encodeNumber } };
    this.#program = instantiate(SORT_CODE, memory, imports) as SortProgram;
  }

  /** Writes one sorted segment for each partition that has entries. The sort is stable. */
  write(entries: Entries, run: RunWriter): void {
    this.#groupByPartition(entries);
    let from = entries.order;
    for (const [partition, count] of entries.counts.entries()) {
      if (count === 0) continue;
      const to = from + ORDER_BYTES * count;
      this.#program.sort(from, to, 0);
      run.begin(partition);
      this.#writeItems(from, to, entries, run);
      run.end();
      from = to;
    }
  }

  /** A counting sort that writes one item per entry at `order`, grouped by partition. */
  #groupByPartition(entries: Entries): void {
    const { counts, order } = entries;
    const words = this.#words;
    const next = new Uint32Array(counts.length);
    next[0] = order / ORDER_BYTES;
    for (let partition = 1; partition < next.length; partition++) {
      next[partition] = next[partition - 1]! + counts[partition - 1]!;
    }
    entries.forEach((ref) => {
      words[2 * next[words[2 * ref + PARTITION_WORD]!]!++] = ref;
    });
  }

  #writeItems(from: number, to: number, { chunk, chunkBytes }: Entries, run: RunWriter): void {
    const capacity = Math.min(chunkBytes - MIN_CHUNK_BYTES, MAX_CHUNK_BYTES, run.blockBytes);
    const hasNumbers = this.#writeNumber !== undefined;
    for (let item = from; item < to;) {
      const next = addressOf(this.#program.encode(item, to, chunk, capacity, hasNumbers));
      if (next === item) {
        this.#writeLargePair(this.#words[item / 4]! & REF_MASK, run);
        item += ORDER_BYTES;
      } else {
        const pairs = this.#bytes.subarray(chunk, chunk + this.#program.encodedBytes.value);
        run.appendEncoded(pairs, (next - item) / ORDER_BYTES);
        item = next;
      }
    }
  }

  /** Writes a pair that does not fit into the chunk, or whose value is on the heap. */
  #writeLargePair(ref: number, run: RunWriter): void {
    const bytes = this.#bytes;
    const words = this.#words;
    const keyStart = 8 * ref + KEY_OFFSET;
    const keyEnd = keyStart + words[2 * ref]!;
    const start = words[2 * ref + VALUE_START_WORD]!;
    const length = words[2 * ref + VALUE_LENGTH_WORD]!;
    const value = this.#value;
    value.length = 0;
    if (this.#writeNumber) this.#writeNumber(this.#floats[ref + 1]!, value);
    else if (length === VALUE_ON_HEAP) this.#writeHeapValue!(start, value);
    else return run.append(bytes, keyStart, keyEnd, bytes, start, start + length);
    run.append(bytes, keyStart, keyEnd, value.bytes, 0, value.length);
  }
}
