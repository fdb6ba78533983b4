import { isPromiseLike } from "./is-promise-like.ts";

export interface LookupCacheOptions {
  /** Maximum number of cached keys. Beyond it, the least recently used key is evicted. */
  readonly maxEntries: number;
  /**
   * How long a cached value is used, in ms of processing time.
   *
   * @default Infinity
   */
  readonly ttlMs?: number;
}

interface Cached<V> {
  readonly expiresAtMs: number;
  /** A promise until the lookup resolves, so that concurrent records of one key share it. */
  value: V | PromiseLike<V>;
}

/** An LRU cache of lookup results. It is not checkpointed, and does not cache failures. */
export class LookupCache<K, V> {
  readonly #entries = new Map<K, Cached<V>>();
  readonly #maxEntries: number;
  readonly #ttlMs: number;
  /** Yields the least recently used key. A new iterator would first scan all deleted entries. */
  #oldest: Iterator<K> | undefined;
  #gets = 0;

  constructor({ maxEntries, ttlMs = Infinity }: LookupCacheOptions) {
    this.#maxEntries = maxEntries;
    this.#ttlMs = ttlMs;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Returns the cached value, or calls `lookUp`. A lookup whose signal aborts is evicted. */
  get(
    key: K,
    nowMs: number,
    lookUp: () => V | PromiseLike<V>,
    getSignal: () => AbortSignal,
  ): V | PromiseLike<V> {
    // An iterator that does not advance retains every table that the map has since replaced.
    if (++this.#gets % this.#maxEntries === 0) this.#oldest = undefined;
    const cached = this.#entries.get(key);
    if (cached) this.#entries.delete(key);
    if (cached && cached.expiresAtMs > nowMs) {
      this.#entries.set(key, cached);
      return cached.value;
    }
    const value = lookUp();
    if (this.#maxEntries > 0) {
      this.#put(key, { value, expiresAtMs: nowMs + this.#ttlMs }, getSignal);
    }
    return value;
  }

  #put(key: K, cached: Cached<V>, getSignal: () => AbortSignal): void {
    if (this.#entries.size >= this.#maxEntries) {
      this.#oldest ??= this.#entries.keys();
      this.#entries.delete(this.#oldest.next().value as K);
    }
    this.#entries.set(key, cached);
    const { value } = cached;
    if (!isPromiseLike(value)) return;
    const evict = (): void => {
      if (this.#entries.get(key) === cached) this.#entries.delete(key);
    };
    getSignal().addEventListener("abort", evict, { once: true });
    value.then((found) => void (cached.value = found), evict);
  }
}
