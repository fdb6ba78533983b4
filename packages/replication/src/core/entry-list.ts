import { type Entry, entryOf } from "./entry.ts";

/**
 * A list of entries and empty positions, whose front can be packed. A packed entry is only a place
 * in the buffer that it shares with its neighbors. The garbage collector would otherwise copy and
 * trace two objects for each entry that a log retains.
 */
export class EntryList {
  readonly #buffers: (ArrayBufferLike | undefined)[] = [];
  readonly #offsets: number[] = [];
  readonly #sizes: number[] = [];
  /** The entries after the packed ones. */
  #unpacked: (Entry | undefined)[] = [];

  get length(): number {
    return this.#buffers.length + this.#unpacked.length;
  }

  get(at: number): Entry | undefined {
    if (at >= this.#buffers.length) return this.#unpacked[at - this.#buffers.length];
    const buffer = this.#buffers[at];
    return buffer && entryOf(new Uint8Array(buffer, this.#offsets[at], this.#sizes[at]));
  }

  /** Same as an array's `slice`, for positions that are not negative. */
  slice(start: number, end: number): (Entry | undefined)[] {
    const packed = this.#buffers.length;
    if (start >= packed) return this.#unpacked.slice(start - packed, Math.max(0, end - packed));
    const entries: (Entry | undefined)[] = [];
    for (let at = start; at < Math.min(end, this.length); at++) entries.push(this.get(at));
    return entries;
  }

  push(entry: Entry | undefined): void {
    this.#unpacked.push(entry);
  }

  /** Replaces the entry at an existing position. */
  set(at: number, entry: Entry): void {
    if (at < this.#buffers.length) this.#place(at, entry);
    else this.#unpacked[at - this.#buffers.length] = entry;
  }

  /** Packs the entries before `end`, unless moving the remaining ones would cost more. */
  packBefore(end: number): void {
    const count = Math.min(end, this.length) - this.#buffers.length;
    if (count <= 0 || 2 * count < this.#unpacked.length) return;
    for (let at = 0; at < count; at++) this.#place(this.#buffers.length, this.#unpacked[at]);
    this.#unpacked = this.#unpacked.slice(count);
  }

  dropFirst(count: number): void {
    this.#unpacked.splice(0, count - this.#buffers.length);
    for (const column of [this.#buffers, this.#offsets, this.#sizes]) column.splice(0, count);
  }

  truncate(length: number): void {
    this.#unpacked.splice(Math.max(0, length - this.#buffers.length));
    for (const column of [this.#buffers, this.#offsets, this.#sizes]) column.splice(length);
  }

  #place(at: number, entry: Entry | undefined): void {
    this.#buffers[at] = entry?.record.buffer;
    this.#offsets[at] = entry?.record.byteOffset ?? 0;
    this.#sizes[at] = entry?.record.length ?? 0;
  }
}
