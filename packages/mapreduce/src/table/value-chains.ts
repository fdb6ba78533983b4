import { type ByteSink, copy } from "../codec/bytes.ts";
import type { Codec } from "../codec/codec.ts";
import { padded, VALUE_LENGTH_WORD, VALUE_ON_HEAP, VALUE_START_WORD } from "../sort/arena.ts";
import type { KeyTable } from "./key-table.ts";

/** A link starts with two words: the previous link's address or 0, and the value bytes so far. */
const HEADER_BYTES = 8;

/**
 * Stores the encoded values of each key as a linked list in the table's memory. An entry with
 * several values has the length `VALUE_ON_HEAP`, and the address of its last link.
 */
export class ValueChains<V> {
  readonly #keys: KeyTable;
  readonly #codec: Codec<V>;
  readonly #maxKeyBytes: number;
  #freeBytes: number;

  /**
   * @param maxBytes The limit for the size of all links.
   * @param maxKeyBytes The limit for the encoded values of one key, which `fold` combines on the
   * heap.
   */
  constructor(keys: KeyTable, codec: Codec<V>, maxBytes: number, maxKeyBytes: number) {
    this.#keys = keys;
    this.#codec = codec;
    this.#freeBytes = maxBytes;
    this.#maxKeyBytes = maxKeyBytes;
  }

  /** Adds a value to an entry. Returns false if the table is full or a limit is reached. */
  append(ref: number, value: ByteSink): boolean {
    const { bytes, words } = this.#keys;
    const start = words[2 * ref + VALUE_START_WORD]!;
    const length = words[2 * ref + VALUE_LENGTH_WORD]!;
    const previous = length === VALUE_ON_HEAP ? start : this.#link(0, bytes, start, length);
    const last = previous && this.#link(previous, value.bytes, 0, value.length);
    if (last === 0) return false;
    words[2 * ref + VALUE_START_WORD] = last;
    words[2 * ref + VALUE_LENGTH_WORD] = VALUE_ON_HEAP;
    return true;
  }

  /** Decodes and combines the values up to the link `last`, in the order of their arrival. */
  fold(last: number, combine: (left: V, right: V) => V): V {
    const links: number[] = [];
    for (let link = last; link !== 0; link = this.#previous(link)) links.push(link);
    let value = this.#read(links.pop()!);
    while (links.length > 0) value = combine(value, this.#read(links.pop()!));
    return value;
  }

  /** Returns the address of the new link, or 0 if there is no room. */
  #link(previous: number, from: Uint8Array, start: number, length: number): number {
    const total = this.#bytesUpTo(previous) + length;
    this.#freeBytes -= padded(HEADER_BYTES + length);
    if (this.#freeBytes < 0 || total > this.#maxKeyBytes) return 0;
    const link = this.#keys.allocate(HEADER_BYTES + length);
    if (link === 0) return 0;
    const { bytes, words } = this.#keys;
    words[link >>> 2] = previous;
    words[(link >>> 2) + 1] = total;
    copy(from, start, start + length, bytes, link + HEADER_BYTES);
    return link;
  }

  #read(link: number): V {
    const start = link + HEADER_BYTES;
    const length = this.#bytesUpTo(link) - this.#bytesUpTo(this.#previous(link));
    return this.#codec.read(this.#keys.bytes, start, start + length);
  }

  #previous(link: number): number {
    return this.#keys.words[link >>> 2]!;
  }

  #bytesUpTo(link: number): number {
    return link === 0 ? 0 : this.#keys.words[(link >>> 2) + 1]!;
  }
}
