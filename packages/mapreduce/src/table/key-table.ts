import { copy } from "../codec/bytes.ts";
import { KEY_OFFSET, padded } from "../sort/arena.ts";
import type { Entries } from "../sort/entry-sorter.ts";
import { addressOf, instantiate, type PagedMemory } from "../sort/web-assembly.ts";
import { max, min, sum } from "../job/folds.ts";
import { TABLE_CODE } from "./table-code.ts";

/** The exports of `../../assembly/program/index.ts`. */
interface TableProgram {
  begin(bytes: number, bins: number, hasNumbers: boolean, fold: number): void;
  take(end: number): number;
  settle(): number;
  clear(): void;
  roomForKey(length: number): number;
  find(key: number, length: number, valueBytes: number): number;
  allocate(bytes: number): number;
  forEach(): void;
  readonly slots: Global;
  readonly order: Global;
  readonly staged: Global;
  readonly stagedBytes: Global;
  readonly words: Global;
  readonly count: Global;
}

interface Global {
  readonly value: number;
}

/** In the hash word of a staged pair, marks a text in which each word is a key. */
const TEXT = 1;
/** Up to this length, a loop copies faster than `set`. */
const SHORT_BYTES = 80;
/** Larger than any table. */
const NEVER_FITS_BYTES = 2 ** 32 - 8;
/** The combine functions that the program implements itself, numbered from 1. */
const FOLDS: readonly ((left: number, right: number) => number)[] = [sum, max, min];

export interface KeyTableOptions {
  /** Its contents are overwritten. */
  readonly memory: PagedMemory;
  /** How much of `memory` to use. At least 2 KiB. */
  readonly memoryBytes: number;
  /** Set if the values are numbers. `stage` requires it. */
  readonly numbers?: {
    readonly combine: (left: number, right: number) => number;
    /** A power of two. */
    readonly bins: number;
  };
}

/**
 * A hash table with byte keys in a fixed amount of memory. The work per pair is done in
 * WebAssembly (`../../assembly/program`), which handles eight bytes of a key at a time.
 *
 * Entries have the layout of `../sort/arena.ts`, and a `ref` is an entry's address divided by 8.
 * A pair reaches its entry in one of two ways:
 *
 * - `find` returns the entry immediately, and the caller manages its value words.
 * - Numeric pairs can be batched. `stage` copies a pair to a staging area, `takeStaged` moves the
 *   staged pairs to the program's buffers, and `settle` combines the buffered pairs into entries.
 */
export class KeyTable {
  readonly bytes: Uint8Array;
  /** A view of the same memory: `words[2 * ref]` is the key length of an entry. */
  readonly words: Uint32Array;
  /** A view of the same memory: `floats[ref + 1]` is the numeric value of an entry. */
  readonly floats: Float64Array;
  readonly #program: TableProgram;
  readonly #stagedStart: number;
  /**
   * The middle of the staging area. Another pair can be staged as long as `#stagedEnd` has not
   * passed it, because a pair of `maxStagedBytes` fits into the second half.
   */
  readonly #stagedLimit: number;
  #stagedEnd: number;
  #visit: (ref: number) => void = () => {};
  /** Whether the last call of `find` created its entry. */
  isNew = false;

  constructor({ memory, memoryBytes, numbers }: KeyTableOptions) {
    const { buffer } = memory;
    this.bytes = new Uint8Array(buffer);
    this.words = new Uint32Array(buffer);
    this.floats = new Float64Array(buffer);
    const combine = numbers?.combine ?? sum;
    const program = instantiate(TABLE_CODE, memory, {
      combine: { combineInJavaScript: combine },
      entries: { visit: (address: number) => this.#visit(address >>> 3) },
    }) as TableProgram;
    const fold = FOLDS.indexOf(combine) + 1;
    program.begin(memoryBytes, numbers?.bins ?? 1, numbers !== undefined, fold);
    this.#program = program;
    this.#stagedStart = this.#stagedEnd = program.staged.value;
    this.#stagedLimit = this.#stagedStart + 8 * Math.floor(program.stagedBytes.value / 16);
  }

  /** The number of entries. */
  get count(): number {
    return this.#program.count.value;
  }

  /** The number of words found in staged texts since the table was created. */
  get wordsTaken(): number {
    return this.#program.words.value;
  }

  /** The maximum length of a key or text for `stage`. */
  get maxStagedBytes(): number {
    return this.#stagedLimit - this.#stagedStart - KEY_OFFSET - 8;
  }

  /**
   * Copies a key and its number to the staging area. With `isText`, each word of the bytes is a key
   * with that number. Returns false if `takeStaged` must be called before the next pair.
   */
  stage(bytes: Uint8Array, start: number, end: number, number: number, isText = false): boolean {
    const at = this.#stagedEnd;
    const word = at >>> 2;
    this.words[word] = end - start;
    this.words[word + 1] = isText ? TEXT : 0;
    this.floats[(word + 2) >>> 1] = number;
    if (end - start <= SHORT_BYTES) copyWords(bytes, start, end, this.words, word + KEY_OFFSET / 4);
    else copy(bytes, start, end, this.bytes, at + KEY_OFFSET);
    this.#stagedEnd = at + KEY_OFFSET + padded(end - start || 1);
    return this.#stagedEnd <= this.#stagedLimit;
  }

  /** Empties the staging area. Returns false if the table is full and some pairs remain. */
  takeStaged(): boolean {
    if (!this.#program.take(this.#stagedEnd)) return false;
    this.#stagedEnd = this.#stagedStart;
    return true;
  }

  /** Combines all taken pairs into entries. Returns false if the table is full and some remain. */
  settle(): boolean {
    return this.#program.settle() !== 0;
  }

  /**
   * Returns the entry of a key, and creates it if necessary (see `isNew`). Returns 0 if a new entry
   * and the `valueBytes` that the caller will allocate do not fit. The staging area must be empty.
   */
  find(key: Uint8Array, start: number, end: number, valueBytes: number): number {
    const at = addressOf(this.#program.roomForKey(end - start));
    if (at === 0) return 0;
    copy(key, start, end, this.bytes, at);
    const ref = this.#program.find(at, end - start, padded(valueBytes));
    this.isNew = ref < 0;
    return Math.abs(ref);
  }

  /** Same as `find`, but returns 0 instead of creating an entry. */
  lookUp(key: Uint8Array, start: number, end: number): number {
    return this.find(key, start, end, NEVER_FITS_BYTES);
  }

  /** Allocates memory for a value and returns its address, or 0 if the table is full. */
  allocate(bytes: number): number {
    return addressOf(this.#program.allocate(padded(bytes)));
  }

  /** The memory for sorting. It includes the hash slots, so `clear` must follow its use. */
  sortingSpace(): Pick<Entries, "order" | "chunk" | "chunkBytes"> {
    const order = addressOf(this.#program.order.value);
    const chunk = addressOf(this.#program.slots.value);
    return { order, chunk, chunkBytes: order - chunk };
  }

  /** Calls `visit` with each entry, in the same order every time. */
  forEach(visit: (ref: number) => void): void {
    this.#visit = visit;
    this.#program.forEach();
  }

  /** Removes all entries. Pairs that are staged or not yet settled remain. */
  clear(): void {
    this.#program.clear();
  }
}

/** Copies four bytes at a time. Up to three bytes past the end are copied too, and ignored. */
function copyWords(
  bytes: Uint8Array,
  start: number,
  end: number,
  words: Uint32Array,
  to: number,
): void {
  for (let at = start, word = to; at < end; at += 4, word++) {
    words[word] =
      bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
  }
}
