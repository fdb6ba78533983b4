import { copy } from "../codec/bytes.ts";
import {
  KEY_OFFSET,
  padded,
  PARTITION_WORD,
  VALUE_LENGTH_WORD,
  VALUE_START_WORD,
} from "./arena.ts";
import { EntrySorter, MAX_CHUNK_BYTES, MIN_CHUNK_BYTES, ORDER_BYTES } from "./entry-sorter.ts";
import type { RunWriter } from "./run-writer.ts";
import type { PagedMemory } from "./web-assembly.ts";

/**
 * Buffers pairs in a fixed amount of memory until they are sorted and spilled. The memory starts
 * with the entries, in the layout of `arena.ts` and each followed by its value. `add` leaves
 * `ORDER_BYTES` per entry free after them, in which the sorter orders them.
 */
export class SortBuffer {
  readonly #bytes: Uint8Array;
  readonly #words: Uint32Array;
  readonly #sorter: EntrySorter;
  readonly #counts: Uint32Array;
  /** The sorter's chunk follows the memory for entries. */
  readonly #chunkBytes: number;
  readonly #capacity: number;
  #used = 0;
  #count = 0;

  /**
   * @param memory Its contents are overwritten.
   * @param memoryBytes How much of `memory` to use, including the space for sorting.
   */
  constructor(memory: PagedMemory, memoryBytes: number, partitions: number) {
    this.#bytes = new Uint8Array(memory.buffer);
    this.#words = new Uint32Array(memory.buffer);
    this.#sorter = new EntrySorter(memory);
    this.#counts = new Uint32Array(partitions);
    this.#chunkBytes = MIN_CHUNK_BYTES + Math.min(MAX_CHUNK_BYTES, Math.floor(memoryBytes / 16));
    this.#capacity = memoryBytes - this.#chunkBytes;
  }

  get count(): number {
    return this.#count;
  }

  /** Copies the pair. Returns false and changes nothing if the buffer is full. */
  add(
    partition: number,
    key: Uint8Array,
    keyStart: number,
    keyEnd: number,
    value: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): boolean {
    const keyLength = keyEnd - keyStart;
    const valueLength = valueEnd - valueStart;
    const next = this.#used + padded(KEY_OFFSET + keyLength + valueLength);
    if (next + ORDER_BYTES * (this.#count + 1) > this.#capacity) return false;
    const words = this.#words;
    const word = this.#used / 4;
    const at = this.#used + KEY_OFFSET;
    words[word] = keyLength;
    words[word + PARTITION_WORD] = partition;
    words[word + VALUE_START_WORD] = at + keyLength;
    words[word + VALUE_LENGTH_WORD] = valueLength;
    copy(key, keyStart, keyEnd, this.#bytes, at);
    copy(value, valueStart, valueEnd, this.#bytes, at + keyLength);
    this.#counts[partition]!++;
    this.#used = next;
    this.#count++;
    return true;
  }

  /** Writes one sorted segment for each partition that has pairs, and empties the buffer. */
  writeTo(run: RunWriter): void {
    this.#sorter.write(
      {
        counts: this.#counts,
        forEach: (visit) => this.#forEach(visit),
        order: this.#used,
        chunk: this.#capacity,
        chunkBytes: this.#chunkBytes,
      },
      run,
    );
    this.#counts.fill(0);
    this.#used = 0;
    this.#count = 0;
  }

  #forEach(visit: (ref: number) => void): void {
    const words = this.#words;
    for (let at = 0; at < this.#used;) {
      const word = at / 4;
      visit(at / 8);
      at += padded(KEY_OFFSET + words[word]! + words[word + VALUE_LENGTH_WORD]!);
    }
  }
}
