import type { KeyHash } from "./key-hash.ts";

const FIRST_SLOTS = 1_024;
const MAX_LOAD = 0.75;
/** The position that marks an empty slot. */
const EMPTY = -1;

/**
 * Maps each key to the position and length of its last record. A slot takes 20 bytes outside V8's
 * heap, and the load factor is 3/8 to 3/4, so a key takes 27 to 53 bytes. Only a 64-bit hash of the
 * key is stored, so a reader must compare the key in the record.
 *
 * Uses open addressing with linear probing. Deletion closes the gap (Knuth, TAOCP vol. 3, §6.4,
 * algorithm R).
 */
export class PlaceIndex {
  #high = new Uint32Array(FIRST_SLOTS);
  #low = new Uint32Array(FIRST_SLOTS);
  #places = new Float64Array(FIRST_SLOTS).fill(EMPTY);
  #lengths = new Uint32Array(FIRST_SLOTS);
  #size = 0;
  #recordBytes = 0;

  /** The number of keys. */
  get size(): number {
    return this.#size;
  }

  /** The total length of the keys' records. */
  get recordBytes(): number {
    return this.#recordBytes;
  }

  get bytes(): number {
    return 20 * this.#places.length;
  }

  get(hash: KeyHash): number | undefined {
    const slot = this.#find(hash);
    const place = this.#places[slot]!;
    return place === EMPTY ? undefined : place;
  }

  set(hash: KeyHash, place: number, length: number = 0): void {
    const slot = this.#find(hash);
    if (this.#places[slot] === EMPTY) {
      this.#size++;
      this.#high[slot] = hash.high;
      this.#low[slot] = hash.low;
    }
    this.#places[slot] = place;
    this.#recordBytes += length - this.#lengths[slot]!;
    this.#lengths[slot] = length;
    if (this.#size > MAX_LOAD * this.#places.length) this.#grow();
  }

  /** Returns a copy of all hashes, each as its high half followed by its low half. */
  hashes(): Uint32Array {
    const hashes = new Uint32Array(2 * this.#size);
    for (let slot = 0, at = 0; slot < this.#places.length; slot++) {
      if (this.#places[slot] === EMPTY) continue;
      hashes[at++] = this.#high[slot]!;
      hashes[at++] = this.#low[slot]!;
    }
    return hashes;
  }

  clear(): void {
    this.#high = new Uint32Array(FIRST_SLOTS);
    this.#low = new Uint32Array(FIRST_SLOTS);
    this.#places = new Float64Array(FIRST_SLOTS).fill(EMPTY);
    this.#lengths = new Uint32Array(FIRST_SLOTS);
    this.#size = 0;
    this.#recordBytes = 0;
  }

  delete(hash: KeyHash): void {
    let gap = this.#find(hash);
    if (this.#places[gap] === EMPTY) return;
    this.#size--;
    this.#recordBytes -= this.#lengths[gap]!;
    const mask = this.#places.length - 1;
    for (let slot = (gap + 1) & mask; this.#places[slot] !== EMPTY; slot = (slot + 1) & mask) {
      const home = this.#low[slot]! & mask;
      // Move an entry into the gap if a lookup would otherwise stop before reaching it.
      if (((slot - home) & mask) < ((slot - gap) & mask)) continue;
      this.#move(slot, gap);
      gap = slot;
    }
    this.#places[gap] = EMPTY;
    this.#lengths[gap] = 0;
  }

  /** Returns the key's slot, or the empty slot where it would be inserted. */
  #find({ high, low }: KeyHash): number {
    const mask = this.#places.length - 1;
    let slot = low & mask;
    while (this.#places[slot] !== EMPTY && (this.#low[slot] !== low || this.#high[slot] !== high)) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  #move(from: number, to: number): void {
    this.#high[to] = this.#high[from]!;
    this.#low[to] = this.#low[from]!;
    this.#places[to] = this.#places[from]!;
    this.#lengths[to] = this.#lengths[from]!;
  }

  #grow(): void {
    const high = this.#high;
    const low = this.#low;
    const places = this.#places;
    const lengths = this.#lengths;
    const slots = 2 * places.length;
    this.#high = new Uint32Array(slots);
    this.#low = new Uint32Array(slots);
    this.#places = new Float64Array(slots).fill(EMPTY);
    this.#lengths = new Uint32Array(slots);
    for (let slot = 0; slot < places.length; slot++) {
      if (places[slot] === EMPTY) continue;
      const target = this.#find({ high: high[slot]!, low: low[slot]! });
      this.#high[target] = high[slot]!;
      this.#low[target] = low[slot]!;
      this.#places[target] = places[slot]!;
      this.#lengths[target] = lengths[slot]!;
    }
  }
}
