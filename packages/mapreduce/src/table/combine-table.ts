import type { Codec } from "../codec/codec.ts";
import type { Partitioner } from "../job/partitioner.ts";
import { KEY_OFFSET, PARTITION_WORD } from "../sort/arena.ts";
import { EntrySorter } from "../sort/entry-sorter.ts";
import type { RunWriter } from "../sort/run-writer.ts";
import type { KeyTable } from "./key-table.ts";
import { type Combine, type TableMemory, type TablePairs, tablePairs } from "./table-pairs.ts";

export interface CombineTableOptions<V> extends TableMemory {
  readonly value: Codec<V>;
  readonly combine: Combine<V>;
  readonly partitions: number;
  readonly partitionOf: Partitioner;
}

/**
 * Stores one value per key, and combines later values with it. Pairs may be buffered on their way
 * into the table; a pair is "settled" once it has been combined into its entry.
 */
export class CombineTable<V> {
  readonly #pairs: TablePairs<V>;
  readonly #keys: KeyTable;
  readonly #sorter: EntrySorter;
  readonly #partitions: number;
  readonly #partitionOf: Partitioner;

  constructor(options: CombineTableOptions<V>) {
    this.#pairs = tablePairs(options.value, options.combine, options);
    this.#keys = this.#pairs.keys;
    this.#sorter = new EntrySorter(options.memory, this.#pairs);
    this.#partitions = options.partitions;
    this.#partitionOf = options.partitionOf;
  }

  /** The number of keys that have an entry. */
  get count(): number {
    return this.#keys.count;
  }

  /** The number of words added through `addWords`. */
  get words(): number {
    return this.#keys.wordsTaken;
  }

  /**
   * Adds a pair. If it returns false, the table may still refer to `key`: call `settle` until it
   * succeeds, before changing those bytes or adding another pair.
   */
  add(key: Uint8Array, start: number, end: number, value: V): boolean {
    return this.#pairs.add(key, start, end, value);
  }

  /** Whether `addWords` accepts a text of this length. */
  acceptsText(bytes: number): boolean {
    return bytes <= this.#pairs.maxTextBytes;
  }

  /** Same as `add`, with each word of the text as a key. */
  addWords(text: Uint8Array, start: number, end: number, value: V): boolean {
    return this.#pairs.addWords(text, start, end, value);
  }

  /** Frees space for the next pair. Returns false if the table is full and must be spilled. */
  settle(): boolean {
    return this.#pairs.settle();
  }

  /** Settles all pairs. Returns false if the table is full and must be spilled. */
  settleAll(): boolean {
    return this.#pairs.settleAll();
  }

  /** Writes one sorted segment for each partition that has entries, and removes the entries. */
  writeTo(run: RunWriter): void {
    const keys = this.#keys;
    const counts = this.#assignPartitions();
    const forEach = (visit: (ref: number) => void): void => keys.forEach(visit);
    this.#sorter.write({ ...keys.sortingSpace(), counts, forEach }, run);
    keys.clear();
    this.#pairs.clear?.();
  }

  /** Replaces the hash of each entry with its partition. Returns the entries per partition. */
  #assignPartitions(): Uint32Array {
    const { bytes, words } = this.#keys;
    const partitionOf = this.#partitionOf;
    const counts = new Uint32Array(this.#partitions);
    this.#keys.forEach((ref) => {
      const start = 8 * ref + KEY_OFFSET;
      const partition = partitionOf(bytes, start, start + words[2 * ref]!);
      words[2 * ref + PARTITION_WORD] = partition;
      counts[partition]!++;
    });
    return counts;
  }
}
