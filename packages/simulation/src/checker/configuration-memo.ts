import type { Scalar } from "../models/model.ts";

/**
 * Layout of an entry: its hash, the number of words after the header, the state number and the
 * `from` of `add`, followed by the words of the two bit sets.
 */
const HASH = 0;
const LENGTH = 1;
const STATE = 2;
const FROM = 3;
const HEADER_WORDS = 4;
const BYTES_PER_WORD = 4;
const INITIAL_TABLE_SLOTS = 1_024;
const INITIAL_ARENA_WORDS = 8_192;
/** Approximate size of one state's map entry, excluding the characters of its key. */
const BYTES_PER_STATE = 100;

/**
 * The configurations that a search has visited. A configuration is a set of placed operations and
 * the resulting state. Lookups are exact, because entries with equal hashes are compared in full.
 * The data is in two flat arrays, so it costs the garbage collector nothing and its size can be
 * limited.
 */
export class ConfigurationMemo {
  readonly #maxBytes: number;
  /** A hash table with linear probing, at most half full. A slot holds an offset in `#arena`. */
  #table = new Int32Array(INITIAL_TABLE_SLOTS);
  /** The entries, back to back. `add` builds one at `#usedWords`, and keeps it if it is new. */
  #arena = new Int32Array(INITIAL_ARENA_WORDS);
  #usedWords = 1; // 0 marks a free slot in the table, so no entry starts there
  #size = 0;
  #states = new Map<Scalar, number>();
  #stateBytes = 0;
  #full = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Whether `maxBytes` was reached. The search must then stop without a verdict. */
  get full(): boolean {
    return this.#full;
  }

  /**
   * Removes all entries. Arrays that have grown are released, so that one large partition does not
   * use up the memory limit of the next or make every later `clear` slow.
   */
  clear(): void {
    if (this.#table.length > INITIAL_TABLE_SLOTS) this.#table = new Int32Array(INITIAL_TABLE_SLOTS);
    else this.#table.fill(0);
    if (this.#arena.length > INITIAL_ARENA_WORDS) this.#arena = new Int32Array(INITIAL_ARENA_WORDS);
    this.#usedWords = 1;
    this.#size = 0;
    this.#states.clear();
    this.#stateBytes = 0;
    this.#full = false;
  }

  /** Interns a state: equal keys get the same number. */
  numberOf(stateKey: Scalar): number {
    const known = this.#states.get(stateKey);
    if (known !== undefined) return known;
    this.#stateBytes += BYTES_PER_STATE;
    if (typeof stateKey === "string") this.#stateBytes += 2 * stateKey.length;
    if (this.#bytes() > this.#maxBytes) this.#full = true;
    const next = this.#states.size;
    this.#states.set(stateKey, next);
    return next;
  }

  /**
   * Adds a configuration, and returns false if it was already present. The set consists of all of
   * `open` and the words `from` to `to` of `placed`, inclusive. Earlier words are full, and later
   * ones empty.
   */
  add(state: number, placed: Int32Array, from: number, to: number, open: Int32Array): boolean {
    const length = Math.max(0, to - from + 1) + open.length;
    if (!this.#reserve(HEADER_WORDS + length)) return true;
    const arena = this.#arena;
    const entry = this.#usedWords;
    let at = entry + HEADER_WORDS;
    for (let word = from; word <= to; word++) arena[at++] = placed[word] as number;
    for (let word = 0; word < open.length; word++) arena[at++] = open[word] as number;
    arena[entry + LENGTH] = length;
    arena[entry + STATE] = state;
    arena[entry + FROM] = from;
    arena[entry + HASH] = hashOf(arena, entry + LENGTH, at);
    if (!this.#insert(entry)) return false;
    this.#usedWords = at;
    this.#size++;
    return true;
  }

  /** Inserts the entry into the hash table, unless an equal one is present. */
  #insert(entry: number): boolean {
    const arena = this.#arena;
    const mask = this.#table.length - 1;
    let slot = (arena[entry + HASH] as number) & mask;
    for (;;) {
      const existing = this.#table[slot] as number;
      if (existing === 0) break;
      if (areEqual(arena, existing, entry)) return false;
      slot = (slot + 1) & mask;
    }
    this.#table[slot] = entry;
    return true;
  }

  /** Reserves space for an entry. Returns false and sets `full` if that would exceed `maxBytes`. */
  #reserve(words: number): boolean {
    if (this.#usedWords + words > this.#arena.length) {
      const wanted = Math.max(2 * this.#arena.length, this.#usedWords + words);
      const spareWords = Math.floor((this.#maxBytes - this.#bytes()) / BYTES_PER_WORD);
      const length = Math.min(wanted, this.#arena.length + spareWords);
      if (length < this.#usedWords + words) return this.#markFull();
      const larger = new Int32Array(length);
      larger.set(this.#arena);
      this.#arena = larger;
    }
    if (2 * this.#size < this.#table.length) return true;
    if (this.#bytes() + this.#table.length * BYTES_PER_WORD > this.#maxBytes)
      return this.#markFull();
    this.#enlargeTable();
    return true;
  }

  #markFull(): false {
    this.#full = true;
    return false;
  }

  #enlargeTable(): void {
    this.#table = new Int32Array(2 * this.#table.length);
    let entry = 1;
    while (entry < this.#usedWords) {
      this.#insert(entry);
      entry += HEADER_WORDS + (this.#arena[entry + LENGTH] as number);
    }
  }

  #bytes(): number {
    return (this.#table.length + this.#arena.length) * BYTES_PER_WORD + this.#stateBytes;
  }
}

/** MurmurHash3 of the words from `from` up to but excluding `to`. */
function hashOf(words: Int32Array, from: number, to: number): number {
  let hash = 0;
  for (let at = from; at < to; at++) {
    let word = Math.imul(words[at] as number, 0xcc9e2d51);
    word = (word << 15) | (word >>> 17);
    hash ^= Math.imul(word, 0x1b873593);
    hash = (hash << 13) | (hash >>> 19);
    hash = (Math.imul(hash, 5) + 0xe6546b64) | 0;
  }
  hash ^= hash >>> 16;
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

function areEqual(words: Int32Array, one: number, other: number): boolean {
  const length = HEADER_WORDS + (words[one + LENGTH] as number);
  for (let at = 0; at < length; at++) {
    if (words[one + at] !== words[other + at]) return false;
  }
  return true;
}
