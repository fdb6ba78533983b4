import { MinHeap } from "@quorate/runtime/min-heap/internal";

/** The record of a call that had an idempotency key, and has not thrown. It is never changed. */
export interface StoredKey {
  readonly key: string;
  /** Identifies the action and its arguments. */
  readonly fingerprint: string;
  /** The encoded result, with one character for each byte. A buffer would take far more memory. */
  readonly result: string;
  /** The first value of `this.now` at which the key is free again. */
  readonly expiresAtMs: number;
}

/** A batch removes at most this many expired keys beyond the number that it adds. */
const MAX_REMOVALS = 10_000;
/** Estimated memory of a key, without the characters of its name and its result. */
const KEY_BYTES = 200;

export function bytesOfKey({ key, result }: StoredKey): number {
  return KEY_BYTES + key.length + result.length;
}

/** The idempotency keys of a replica. */
export class StoredKeys {
  /** Estimated memory of all keys. */
  bytes = 0;
  readonly #byKey = new Map<string, StoredKey>();
  readonly #byExpiry = new MinHeap<StoredKey>((a, b) => a.expiresAtMs < b.expiresAtMs);

  constructor(keys: readonly StoredKey[] = []) {
    for (const stored of keys) this.#add(stored);
  }

  /** Includes the expired keys that no batch has removed yet. */
  get size(): number {
    return this.#byKey.size;
  }

  get nextExpiryMs(): number {
    return this.#byExpiry.peek()?.expiresAtMs ?? Infinity;
  }

  /** The result may have expired. */
  get(key: string): StoredKey | undefined {
    return this.#byKey.get(key);
  }

  all(): StoredKey[] {
    return [...this.#byKey.values()];
  }

  /** Removes keys that have expired at the time of a batch, and adds those of its calls. */
  apply(timeMs: number, added: readonly StoredKey[] = []): void {
    for (let left = MAX_REMOVALS + added.length; left > 0 && this.nextExpiryMs <= timeMs; left--) {
      const expired = this.#byExpiry.pop()!;
      if (this.#byKey.get(expired.key) === expired) this.#remove(expired.key);
    }
    for (const stored of added) this.#add(stored);
  }

  #add(stored: StoredKey): void {
    this.#remove(stored.key);
    this.#byKey.set(stored.key, stored);
    this.#byExpiry.push(stored);
    this.bytes += bytesOfKey(stored);
  }

  #remove(key: string): void {
    const stored = this.#byKey.get(key);
    if (!stored) return;
    this.#byKey.delete(key);
    this.bytes -= bytesOfKey(stored);
  }
}
