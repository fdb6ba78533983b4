import { messageOf } from "@quorate/runtime/options/internal";
import { ByteSink } from "../codec/bytes.ts";
import { type Codec, shown } from "../codec/codec.ts";
import { type Copy, CopyReport, NOT_COPIED } from "../codec/value-copy.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { VALUE_LENGTH_WORD, VALUE_ON_HEAP, VALUE_START_WORD } from "../sort/arena.ts";
import { EncodedPairs } from "./encoded-pairs.ts";
import { writeCombined } from "../job/folds.ts";
import type { KeyTable } from "./key-table.ts";
import type { Combine, TableMemory, TablePairs } from "./table-pairs.ts";
import { ValueChains } from "./value-chains.ts";
import { ValueLog } from "./value-log.ts";

/**
 * The objects' heap limit, relative to the table. The table has 3/4 of a task's memory.
 */
const HEAP_SHARE = 1 / 6;
/** Fits into the part of a thread's heap that is not promised to the job's own objects. */
const MAX_HEAP_BYTES = 32 * 2 ** 20;
/** The size of an `Accumulator` without its value. */
const ACCUMULATOR_BYTES = 96;
/** Estimates the size of a value that was decoded instead of copied. */
const HEAP_BYTES_PER_ENCODED_BYTE = 8;
/** An accumulator up to this size is copied for every pair. */
const SMALL_BYTES = 1_024;
/** The number of larger results that are inspected before `combine` works in place. */
const INSPECTED_RESULTS = 32;

/**
 * Beyond this many accumulators, only values with a long encoding become objects. Replacing the
 * objects of many keys costs the garbage collector more than encoding a short value.
 */
const FEW_KEYS = 4_096;
const SHORT_ENCODED_BYTES = 128;
/** With fewer pairs per accumulator, decoding the accumulators has not paid off. */
const MIN_PAIRS_PER_ACCUMULATOR = 4;
const MAX_THRESHOLD_FACTOR = 32;
/** About 1,000 IDs, or 4 KiB of JSON. A value that has grown steadily to this size is a list. */
const LIST_BYTES = 16 * 1_024;

/** The combined value of one key. Its entry's value address is its index in `#accumulators`. */
interface Accumulator<V> {
  readonly ref: number;
  /** The entry's value words from before the value was decoded. */
  readonly start: number;
  readonly length: number;
  value: V;
  /** Whether the value is known to be one array or object that contains no others. */
  isFlat: boolean;
  /** The estimated size of the value and its log. */
  bytes: number;
  /** The size of the value when it was last copied. */
  copiedBytes: number;
  /**
   * The size of the values combined with it since. If it is above 0 between pairs, the value has
   * changed in place, `log` is present, and `#check` must run before the value is encoded.
   */
  addedBytes: number;
  /**
   * Present once `combine` works in place: the value before that, and each value added since.
   * `#recompute` replays it if an in-place result cannot be used.
   */
  log: ValueLog<V> | undefined;
}

/**
 * Holds the values of the first keys that repeat, and all long values, as objects. When they outgrow
 * their share of the heap, they are encoded into the table, or spilled with it.
 *
 * `combine` must see what it would see if every value and result were encoded and decoded, so they
 * are copied. Copying a large accumulator for each pair would take quadratic time, so the handling
 * of large ones depends on what `combine` has done so far:
 *
 * | `#mode`    | `combine` gets   | result is copied         | next mode                          |
 * | ---------- | ---------------- | ------------------------ | ---------------------------------- |
 * | inspecting | a copy           | always                   | in-place after `INSPECTED_RESULTS` |
 * | in-place   | the value itself | once it may have doubled |                                    |
 * | copying    | a copy           | always                   | none                               |
 *
 * The mode becomes `copying` when `combine` throws, returns something that the codec changes, or is
 * seen to return the same object twice. An affected in-place accumulator is then computed again from
 * its log. If that throws, the task fails, because the pair's `emit` has already returned.
 *
 * If `combine` only collects lists for many keys, calling it early saves little memory. The values
 * then go into `ValueChains` until the next spill, which combines them one key at a time.
 */
export class ObjectPairs<V> implements TablePairs<V> {
  readonly keys: KeyTable;
  readonly maxTextBytes = -1;
  readonly #encoded: EncodedPairs<V>;
  readonly #codec: Codec<V>;
  readonly #copy: Copy;
  readonly #combine: Combine<V>;
  readonly #maxHeapBytes: number;
  readonly #accumulators: Accumulator<V>[] = [];
  readonly #report = new CopyReport();
  readonly #sink = new ByteSink();
  #heapBytes = 0;
  /** The number of pairs combined into the current accumulators. */
  #pairsOnHeap = 0;
  /** Divides `FEW_KEYS` and multiplies `SHORT_ENCODED_BYTES`. Grows if objects do not pay off. */
  #thresholdFactor = 1;
  /** The most that an accumulator has grown per byte that was combined with it. */
  #growth = 1;
  /** False once `combine` has absorbed a value, as it does for a sum, a set or a sketch. */
  #hasAlwaysGrown = true;
  /** Whether an accumulator has grown to `LIST_BYTES`. */
  #hasList = false;
  #mode: "inspecting" | "in-place" | "copying" = "inspecting";
  #inspectedResults = 0;
  /** The arrays and objects of the inspected results. */
  readonly #returned = new WeakSet<object>();
  /** Set if a pair failed after its `emit` had returned. */
  #failure: MapReduceError | undefined;

  constructor(codec: Codec<V>, copy: Copy, combine: Combine<V>, memory: TableMemory) {
    this.#encoded = new EncodedPairs(codec, combine, memory);
    this.keys = this.#encoded.keys;
    this.#codec = codec;
    this.#copy = copy;
    this.#combine = combine;
    this.#maxHeapBytes = Math.min(MAX_HEAP_BYTES, HEAP_SHARE * memory.memoryBytes);
  }

  add(key: Uint8Array, start: number, end: number, value: V): boolean {
    if (this.#encoded.chains) return this.#encoded.add(key, start, end, value);
    const ref = this.keys.lookUp(key, start, end);
    if (ref === 0 || !this.#belongsOnHeap(ref))
      return this.#encoded.add(key, start, end, value, ref);
    this.#pairsOnHeap++;
    const right = this.#copyEmitted(value);
    const rightBytes = this.#report.bytes;
    const accumulator = this.#accumulatorOf(ref);
    if (this.#mode === "in-place" && accumulator.copiedBytes > SMALL_BYTES) {
      this.#combineInPlace(accumulator, right, rightBytes);
    } else {
      this.#check(accumulator);
      this.#combineWithCopy(accumulator, right, rightBytes);
    }
    return this.#heapBytes <= this.#maxHeapBytes && !this.#collectsManyLists();
  }

  addWords(): never {
    return this.#encoded.addWords();
  }

  settle(): boolean {
    if (this.#heapBytes > this.#maxHeapBytes) {
      // Large values would be decoded again by their next pair, and fill the heap at once.
      const areLarge = this.#largeBytes() > this.#heapBytes / 2;
      if (areLarge || !this.#encodeAll()) return false;
    } else if (this.#collectsManyLists()) {
      if (!this.#encodeAll()) return false;
      const maxKeyBytes = this.#maxHeapBytes / (HEAP_BYTES_PER_ENCODED_BYTE * this.#growth);
      this.#encoded.chains = new ValueChains(
        this.keys,
        this.#codec,
        this.#maxHeapBytes,
        maxKeyBytes,
      );
    }
    return this.#encoded.settle();
  }

  settleAll(): boolean {
    if (this.#failure) throw this.#failure;
    return this.#encoded.settle();
  }

  readonly writeHeapValue = (index: number, into: ByteSink): void => {
    const { chains } = this.#encoded;
    if (chains) return writeCombined(this.#codec, this.#combineChain(chains, index), into);
    const accumulator = this.#accumulators[index]!;
    this.#check(accumulator);
    writeCombined(this.#codec, accumulator.value, into);
  };

  clear(): void {
    this.#accumulators.length = 0;
    this.#heapBytes = this.#pairsOnHeap = 0;
    this.#hasList = false;
    this.#encoded.chains = undefined;
  }

  #collectsManyLists(): boolean {
    const collects = this.#hasList && this.#hasAlwaysGrown && this.#mode === "in-place";
    return collects && this.#accumulators.length >= FEW_KEYS;
  }

  /** Combines in place, and again with copies if that fails or the codec would change the result. */
  #combineChain(chains: ValueChains<V>, last: number): V {
    try {
      const isInPlace = this.#mode === "in-place";
      const copy = isInPlace ? this.#tryCopy(chains.fold(last, this.#combine)) : NOT_COPIED;
      if (copy !== NOT_COPIED) return copy as V;
    } catch {
      // The cause may be a result that the codec would have converted.
    }
    return chains.fold(last, (left, right) => {
      try {
        return this.#copyResult(this.#combine(left, right));
      } catch (error) {
        throw lateFailure(error, shown(right));
      }
    });
  }

  /** True for a value that is already on the heap, because `VALUE_ON_HEAP` is a large length. */
  #belongsOnHeap(ref: number): boolean {
    const length = this.keys.words[2 * ref + VALUE_LENGTH_WORD]!;
    if (length > SHORT_ENCODED_BYTES * this.#thresholdFactor) return true;
    return (
      !this.#report.hasIntegerKeys && this.#accumulators.length < FEW_KEYS / this.#thresholdFactor
    );
  }

  #accumulatorOf(ref: number): Accumulator<V> {
    const { bytes, words } = this.keys;
    const start = words[2 * ref + VALUE_START_WORD]!;
    const length = words[2 * ref + VALUE_LENGTH_WORD]!;
    if (length === VALUE_ON_HEAP) return this.#accumulators[start]!;
    const value = this.#codec.read(bytes, start, start + length);
    const accumulator = {
      ref,
      start,
      length,
      value,
      isFlat: false,
      bytes: 0,
      copiedBytes: 0,
      addedBytes: 0,
      log: undefined,
    };
    words[2 * ref + VALUE_START_WORD] = this.#accumulators.push(accumulator) - 1;
    words[2 * ref + VALUE_LENGTH_WORD] = VALUE_ON_HEAP;
    this.#heapBytes += ACCUMULATOR_BYTES;
    return accumulator;
  }

  /** Leaves the accumulator unchanged if `combine` throws. */
  #combineWithCopy(into: Accumulator<V>, right: V, rightBytes: number): void {
    into.log = undefined;
    try {
      const result = this.#combine(this.#copyOf(into), right);
      const copy =
        into.copiedBytes > SMALL_BYTES ? this.#inspect(result) : this.#copyResult(result);
      into.addedBytes = rightBytes;
      this.#setCopy(into, copy);
    } catch (error) {
      this.#mode = "copying";
      throw error;
    }
  }

  #combineInPlace(into: Accumulator<V>, right: V, rightBytes: number): void {
    if (!into.log) {
      into.log = new ValueLog(this.#codec);
      into.log.push(into.value);
    }
    into.log.push(right);
    try {
      into.value = this.#combine(into.value, right);
    } catch {
      // `combine` may have left the value half modified. Rebuild it without `right`, and retry with
      // a copy, so that an error affects only the current pair.
      const values = into.log.values();
      this.#recompute(into, values.slice(0, -1));
      return this.#combineWithCopy(into, values.at(-1)!, rightBytes);
    }
    into.isFlat = false;
    into.addedBytes += rightBytes;
    const bytes = into.copiedBytes + this.#growth * into.addedBytes;
    if (bytes < 2 * into.copiedBytes) this.#setBytes(into, bytes);
    else this.#check(into);
  }

  /** Makes the value what the codec would deliver, if it has changed since it was last copied. */
  #check(accumulator: Accumulator<V>): void {
    if (accumulator.addedBytes === 0) return;
    const copy = this.#tryCopy(accumulator.value);
    if (copy === NOT_COPIED) this.#recompute(accumulator, accumulator.log!.values());
    else this.#setCopy(accumulator, copy as V);
  }

  /** Replaces the value with the combination of `values`, and copies every result on the way. */
  #recompute(accumulator: Accumulator<V>, values: readonly V[]): void {
    this.#mode = "copying";
    accumulator.log = undefined;
    accumulator.addedBytes = 0;
    try {
      const value = values.reduce((left, right) => this.#copyResult(this.#combine(left, right)));
      this.#setCopy(accumulator, this.#copyResult(value));
    } catch (error) {
      this.#failure ??= lateFailure(error);
      throw this.#failure;
    }
  }

  /** Stores the copy that `#report` describes. */
  #setCopy(into: Accumulator<V>, copy: V): void {
    const { bytes, containers } = this.#report;
    if (into.addedBytes > 0) {
      this.#growth = Math.max(this.#growth, (bytes - into.copiedBytes) / into.addedBytes);
      this.#hasAlwaysGrown &&= bytes > into.copiedBytes;
      this.#hasList ||= bytes >= LIST_BYTES;
    }
    into.value = copy;
    into.isFlat = containers === 1;
    into.copiedBytes = bytes;
    into.addedBytes = 0;
    this.#setBytes(into, bytes);
  }

  #setBytes(accumulator: Accumulator<V>, valueBytes: number): void {
    const bytes = valueBytes + (accumulator.log?.bytes ?? 0);
    this.#heapBytes += bytes - accumulator.bytes;
    accumulator.bytes = bytes;
  }

  #copyOf(accumulator: Accumulator<V>): V {
    const { value, isFlat } = accumulator;
    if (isFlat) return Array.isArray(value) ? (value.slice() as V) : { ...value };
    const copy = this.#copyResult(value);
    accumulator.copiedBytes = this.#report.bytes;
    return copy;
  }

  /** Copies a large result, and checks that it shares no object with an earlier one. */
  #inspect(result: V): V {
    if (this.#mode !== "inspecting") return this.#copyResult(result);
    const report = this.#report;
    report.seen = this.#returned;
    try {
      const copy = this.#copyResult(result);
      if (report.isShared) this.#mode = "copying";
      if (this.#mode === "inspecting" && ++this.#inspectedResults === INSPECTED_RESULTS)
        this.#mode = "in-place";
      return copy;
    } finally {
      report.seen = undefined;
    }
  }

  #copyEmitted(value: V): V {
    const copy = this.#tryCopy(value);
    if (copy !== NOT_COPIED) return copy as V;
    this.#sink.length = 0;
    this.#codec.write(value, this.#sink);
    return this.#decodeSink();
  }

  #copyResult(value: V): V {
    const copy = this.#tryCopy(value);
    if (copy !== NOT_COPIED) return copy as V;
    this.#mode = "copying";
    this.#sink.length = 0;
    writeCombined(this.#codec, value, this.#sink);
    return this.#decodeSink();
  }

  /** Describes the copy in `#report`, as `#decodeSink` does. */
  #tryCopy(value: V): unknown {
    this.#report.bytes = this.#report.containers = 0;
    return this.#copy(value, this.#report);
  }

  #decodeSink(): V {
    const { bytes, length } = this.#sink;
    this.#report.bytes = HEAP_BYTES_PER_ENCODED_BYTE * Math.max(1, length);
    this.#report.containers = Infinity;
    return this.#codec.read(bytes, 0, length);
  }

  #largeBytes(): number {
    const large = this.#accumulators.filter(({ log }) => log !== undefined);
    return large.reduce((total, { bytes }) => total + bytes, 0);
  }

  /** Moves the accumulators into the table. Returns false if it is full and some remain. */
  #encodeAll(): boolean {
    if (this.#pairsOnHeap < MIN_PAIRS_PER_ACCUMULATOR * this.#accumulators.length) {
      this.#thresholdFactor = Math.min(MAX_THRESHOLD_FACTOR, 2 * this.#thresholdFactor);
    }
    const sink = this.#sink;
    for (let last = this.#accumulators.at(-1); last; last = this.#accumulators.at(-1)) {
      this.#check(last);
      sink.length = 0;
      writeCombined(this.#codec, last.value, sink);
      if (!this.#encoded.replace(last.ref, last.start, last.length, sink)) return false;
      this.#accumulators.pop();
    }
    this.clear();
    return true;
  }
}

function lateFailure(cause: unknown, subject = "the pair"): MapReduceError {
  const message = `combine failed for ${subject} of an earlier record: ${messageOf(cause)}`;
  return new MapReduceError("bad-record", message, { cause });
}
