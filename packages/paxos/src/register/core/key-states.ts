import { KeptState } from "./kept-state.ts";
import type { KeyState } from "./register-record.ts";

/** A key's state and the sequence number of the write that persists it, or 0 if read from disk. */
export class KeyEntry extends KeptState {
  writtenIn: number;

  constructor(state: KeyState, writtenIn: number) {
    super(state);
    this.writtenIn = writtenIn;
  }
}

/** Approximate heap size of an entry without its key and value. */
const ENTRY_BYTES = 400;

/**
 * A bounded cache of the states of recently used keys. It approximates LRU with two generations: a
 * used key moves to the young one, and when that fills half of the memory, the old one is evicted.
 */
export class KeyStates {
  readonly #maxBytes: number;
  #young = new Map<string, KeyEntry>();
  #old = new Map<string, KeyEntry>();
  #youngBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get size(): number {
    return this.#young.size + this.#old.size;
  }

  /** Returns undefined if the key is not cached. */
  get(key: string): KeyEntry | undefined {
    const young = this.#young.get(key);
    if (young) return young;
    if (this.#old.size === 0) return undefined;
    const old = this.#old.get(key);
    if (!old) return undefined;
    this.#old.delete(key);
    this.add(key, old);
    return old;
  }

  /** Adds a key that is not cached. */
  add(key: string, entry: KeyEntry): void {
    this.#young.set(key, entry);
    this.#youngBytes += ENTRY_BYTES + 2 * key.length + entry.capacityBytes;
  }

  /** Updates an entry that was just returned by `get` or passed to `add`. */
  update(entry: KeyEntry, state: KeyState, writtenIn: number): void {
    const capacityBefore = entry.capacityBytes;
    entry.set(state);
    entry.writtenIn = writtenIn;
    this.#youngBytes += entry.capacityBytes - capacityBefore;
  }

  clear(): void {
    this.#young = new Map();
    this.#old = new Map();
    this.#youngBytes = 0;
  }

  /**
   * Evicts the old generation if needed. Call it periodically. Entries written after write number
   * `durable` are never evicted, even above the limit.
   */
  shrink(durable: number): void {
    if (this.#youngBytes <= this.#maxBytes / 2) return;
    const dropped = this.#old;
    this.#old = this.#young;
    this.#young = new Map();
    this.#youngBytes = 0;
    for (const [key, entry] of dropped) if (entry.writtenIn > durable) this.add(key, entry);
  }
}
