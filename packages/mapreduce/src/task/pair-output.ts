import type { Emitter, ValueOrder } from "../job/define-job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { ByteSink } from "../codec/bytes.ts";
import type { Codec, OrderedCodec } from "../codec/codec.ts";
import { escapeFrom } from "../codec/tuple.ts";
import type { Partitioner } from "../job/partitioner.ts";
import type { Segment } from "../sort/run-format.ts";
import type { SortBuffer } from "../sort/sort-buffer.ts";
import type { CombineTable } from "../table/combine-table.ts";
import type { Disk } from "../disk/disk.ts";
import { RunWriter } from "../sort/run-writer.ts";

/** Receives the pairs of a map task. */
export interface PairOutput<K, V> extends Emitter<K, V> {
  /** The number of pairs emitted. */
  readonly count: number;
  /** Emits an encoded pair: the key from `start` to `keyEnd`, and the value up to `end`. */
  emitEncoded(bytes: Uint8Array, start: number, keyEnd: number, end: number): void;
  /** Spills the pairs that are still in memory. */
  flush(): void;
}

function pairTooLarge(bytes: number, limit: number): MapReduceError {
  return new MapReduceError(
    "record-too-large",
    `a pair of ${bytes} bytes is too large: this job's memory allows ${limit} bytes per pair; ` +
      "emit smaller keys and values, or raise memoryBytes",
  );
}

export interface SortingOutputOptions<K, V> {
  readonly key: OrderedCodec<K>;
  readonly value: Codec<V>;
  readonly sort?: ValueOrder<V> | undefined;
  readonly partitioner: Partitioner;
  readonly maxPairBytes: number;
}

/** Buffers and sorts the pairs of a job without `combine`. */
export class SortingOutput<K, V> implements PairOutput<K, V> {
  readonly #options: SortingOutputOptions<K, V>;
  readonly #buffer: SortBuffer;
  readonly #spiller: Spiller;
  readonly #sink = new ByteSink();
  count = 0;

  constructor(options: SortingOutputOptions<K, V>, buffer: SortBuffer, spiller: Spiller) {
    this.#options = options;
    this.#buffer = buffer;
    this.#spiller = spiller;
  }

  emit(key: K, value: V): void {
    const sink = this.#sink;
    sink.length = 0;
    this.#options.key.write(key, sink);
    if (this.#options.sort) this.#addInOrder(value, this.#options.sort);
    else this.#add(this.#partition(sink.bytes, 0, sink.length), sink.bytes, 0, sink.length, value);
  }

  emitBytes(bytes: Uint8Array, start: number, end: number, value: V): void {
    const sink = this.#sink;
    sink.length = 0;
    if (!this.#options.sort) {
      return this.#add(this.#partition(bytes, start, end), bytes, start, end, value);
    }
    sink.append(bytes, start, end);
    this.#addInOrder(value, this.#options.sort);
  }

  emitEncoded(bytes: Uint8Array, start: number, keyEnd: number, end: number): void {
    this.emitBytes(bytes, start, keyEnd, this.#options.value.read(bytes, keyEnd, end));
  }

  flush(): void {
    if (this.#buffer.count > 0) this.#spiller.spill(this.#buffer);
  }

  #partition(bytes: Uint8Array, start: number, end: number): number {
    return this.#options.partitioner(bytes, start, end);
  }

  /**
   * Appends the secondary sort key to the key that is in the sink, and adds the pair. The key is
   * first escaped and terminated, so that the combined bytes sort by key and then by sort key.
   */
  #addInOrder(value: V, { codec, by }: ValueOrder<V>): void {
    const sink = this.#sink;
    const partition = this.#partition(sink.bytes, 0, sink.length);
    escapeFrom(0, sink);
    codec.write(by(value), sink);
    this.#add(partition, sink.bytes, 0, sink.length, value);
  }

  /** Encodes the value after the sink's current contents, and adds the pair. */
  #add(partition: number, key: Uint8Array, start: number, end: number, value: V): void {
    const sink = this.#sink;
    const valueStart = sink.length;
    this.#options.value.write(value, sink);
    const { bytes, length: valueEnd } = sink;
    const pairBytes = end - start + valueEnd - valueStart;
    if (pairBytes > this.#options.maxPairBytes)
      throw pairTooLarge(pairBytes, this.#options.maxPairBytes);
    this.count++;
    if (this.#buffer.add(partition, key, start, end, bytes, valueStart, valueEnd)) return;
    this.flush();
    if (this.#buffer.add(partition, key, start, end, bytes, valueStart, valueEnd)) return;
    throw pairTooLarge(pairBytes, this.#options.maxPairBytes);
  }
}

/** Combines the pairs of a job with `combine` into one value per key, and spills when full. */
export class CombiningOutput<K, V> implements PairOutput<K, V> {
  readonly #key: OrderedCodec<K>;
  readonly #value: Codec<V>;
  readonly #table: CombineTable<V>;
  readonly #spiller: Spiller;
  readonly #maxPairBytes: number;
  readonly #sink = new ByteSink();
  /** The number of pairs that were not emitted through `emitWords`. */
  #single = 0;

  constructor(
    { key, value }: { readonly key: OrderedCodec<K>; readonly value: Codec<V> },
    table: CombineTable<V>,
    spiller: Spiller,
    maxPairBytes: number,
  ) {
    this.#key = key;
    this.#value = value;
    this.#table = table;
    this.#spiller = spiller;
    this.#maxPairBytes = maxPairBytes;
  }

  get count(): number {
    return this.#single + this.#table.words;
  }

  emit(key: K, value: V): void {
    const sink = this.#sink;
    sink.length = 0;
    this.#key.write(key, sink);
    this.emitBytes(sink.bytes, 0, sink.length, value);
  }

  emitBytes(bytes: Uint8Array, start: number, end: number, value: V): void {
    if (end - start > this.#maxPairBytes) throw pairTooLarge(end - start, this.#maxPairBytes);
    this.#single++;
    if (!this.#table.add(bytes, start, end, value)) this.#settle(false);
  }

  emitWords(text: Uint8Array, start: number, end: number, value: V): boolean {
    if (!this.#table.acceptsText(end - start)) return false;
    if (!this.#table.addWords(text, start, end, value)) this.#settle(false);
    return true;
  }

  emitEncoded(bytes: Uint8Array, start: number, keyEnd: number, end: number): void {
    this.emitBytes(bytes, start, keyEnd, this.#value.read(bytes, keyEnd, end));
  }

  flush(): void {
    this.#settle(true);
    if (this.#table.count > 0) this.#spiller.spill(this.#table);
  }

  /** An error here can come from the pairs of any earlier record, so it fails the whole task. */
  #settle(isAll: boolean): void {
    const table = this.#table;
    try {
      while (!(isAll ? table.settleAll() : table.settle())) {
        if (table.count === 0) throw pairTooLarge(this.#maxPairBytes, this.#maxPairBytes);
        this.#spiller.spill(table);
      }
    } catch (error) {
      this.#spiller.failure ??= { error };
      throw error;
    }
  }
}

/** Buffers the pairs of one record until `map` returns, so that a bad record emits nothing. */
export class StagedPairs<K, V> implements Emitter<K, V> {
  readonly #key: OrderedCodec<K>;
  readonly #value: Codec<V>;
  readonly #sort: ValueOrder<V> | undefined;
  readonly #output: PairOutput<K, V>;
  readonly #maxPairBytes: number;
  readonly #sink = new ByteSink();
  /** The end offsets of each pair's key and value. */
  readonly #ends: number[] = [];

  constructor(
    { key, value, sort }: Pick<SortingOutputOptions<K, V>, "key" | "value" | "sort">,
    output: PairOutput<K, V>,
    maxPairBytes: number,
  ) {
    this.#key = key;
    this.#value = value;
    this.#sort = sort;
    this.#output = output;
    this.#maxPairBytes = maxPairBytes;
  }

  emit(key: K, value: V): void {
    this.#key.write(key, this.#sink);
    this.#stage(value);
  }

  emitBytes(bytes: Uint8Array, start: number, end: number, value: V): void {
    this.#sink.append(bytes, start, end);
    this.#stage(value);
  }

  keep(): void {
    const { bytes } = this.#sink;
    let start = 0;
    for (let index = 0; index < this.#ends.length; index += 2) {
      const end = this.#ends[index + 1]!;
      this.#output.emitEncoded(bytes, start, this.#ends[index]!, end);
      start = end;
    }
    this.drop();
  }

  drop(): void {
    this.#sink.length = 0;
    this.#ends.length = 0;
  }

  #stage(value: V): void {
    const keyEnd = this.#sink.length;
    if (this.#sort) {
      // Encode the sort key and discard it, so that an invalid one counts as a bad record.
      this.#sort.codec.write(this.#sort.by(value), this.#sink);
      this.#sink.length = keyEnd;
    }
    this.#value.write(value, this.#sink);
    if (this.#sink.length > this.#maxPairBytes) {
      throw pairTooLarge(this.#sink.length, this.#maxPairBytes);
    }
    this.#ends.push(keyEnd, this.#sink.length);
  }
}

export interface SpillerOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly blockBytes: number;
  readonly isCompressed: boolean;
}

/** Writes a map task's buffered pairs as a sorted run each time its memory is full. */
export class Spiller {
  readonly segments: Segment[] = [];
  /** The number of runs written. */
  count = 0;
  /**
   * The first error. It is thrown from `emit` through the job's code, which may catch it, but the
   * task must still fail.
   */
  failure: { readonly error: unknown } | undefined;
  readonly #options: SpillerOptions;

  constructor(options: SpillerOptions) {
    this.#options = options;
  }

  spill(from: { writeTo(run: RunWriter): void }): void {
    try {
      this.#write(from);
    } catch (error) {
      this.failure ??= { error };
      throw error;
    }
  }

  #write(from: { writeTo(run: RunWriter): void }): void {
    const file = `${this.#options.directory}/run-${this.count}`;
    const run = new RunWriter({ ...this.#options, file });
    try {
      from.writeTo(run);
    } finally {
      run.close();
    }
    this.segments.push(...run.segments);
    this.count++;
  }
}
