import { ByteSink, copy } from "../codec/bytes.ts";
import type { Codec } from "../codec/codec.ts";
import { padded, VALUE_LENGTH_WORD, VALUE_START_WORD } from "../sort/arena.ts";
import { writeCombined } from "../job/folds.ts";
import { KeyTable } from "./key-table.ts";
import type { Combine, TableMemory, TablePairs } from "./table-pairs.ts";
import type { ValueChains } from "./value-chains.ts";

/**
 * Stores values in encoded form, so that their size is known and the table stays within its memory.
 * A combined value overwrites the old one if it fits, as averages and sketches always do. Otherwise
 * it gets new memory, and the table fills up sooner.
 */
export class EncodedPairs<V> implements TablePairs<V> {
  readonly keys: KeyTable;
  readonly maxTextBytes = -1;
  /** While set, it receives the further values of a key, and nothing is combined. */
  chains: ValueChains<V> | undefined;
  readonly #codec: Codec<V>;
  readonly #combine: Combine<V>;
  /** The key of the pending pair that did not fit. */
  #key: readonly [bytes: Uint8Array, start: number, end: number] | undefined;
  /** The encoded value of the last `add`. It stays intact while that pair is pending. */
  readonly #value = new ByteSink();
  readonly #sink = new ByteSink();

  constructor(codec: Codec<V>, combine: Combine<V>, memory: TableMemory) {
    this.keys = new KeyTable(memory);
    this.#codec = codec;
    this.#combine = combine;
  }

  /** @param ref The key's entry, if the caller has found it. */
  add(key: Uint8Array, start: number, end: number, value: V, ref = 0): boolean {
    this.#value.length = 0;
    this.#codec.write(value, this.#value);
    if (ref === 0 ? this.#put(key, start, end) : this.#combineInto(ref)) return true;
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

  /** Replaces the value that an entry has at `start`. Returns false if the table is full. */
  replace(ref: number, start: number, length: number, value: ByteSink): boolean {
    const at = value.length <= padded(length) ? start : this.keys.allocate(value.length);
    if (at === 0) return false;
    this.#set(ref, at, value);
    return true;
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
    if (this.chains) return this.chains.append(ref, this.#value);
    const { bytes, words } = this.keys;
    const start = words[2 * ref + VALUE_START_WORD]!;
    const end = start + words[2 * ref + VALUE_LENGTH_WORD]!;
    const left = this.#codec.read(bytes, start, end);
    const value = this.#value;
    const combined = this.#combine(left, this.#codec.read(value.bytes, 0, value.length));
    this.#sink.length = 0;
    writeCombined(this.#codec, combined, this.#sink);
    return this.replace(ref, start, end - start, this.#sink);
  }

  #set(ref: number, at: number, from: ByteSink): void {
    const { bytes, words } = this.keys;
    words[2 * ref + VALUE_START_WORD] = at;
    words[2 * ref + VALUE_LENGTH_WORD] = from.length;
    copy(from.bytes, 0, from.length, bytes, at);
  }
}
