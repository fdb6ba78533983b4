import { LruMap } from "@quorate/runtime/internal";
import { isPromiseLike } from "../base/is-promise-like.ts";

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

interface Cached<K, V> {
  readonly key: K;
  readonly expiresAtMs: number;
  /** A promise until the lookup resolves, so that concurrent records of one key share it. */
  value: V | PromiseLike<V>;
}

/** An LRU cache of lookup results. It is not checkpointed, and does not cache failures. */
export class LookupCache<K, V> {
  readonly #entries = new LruMap<K, Cached<K, V>>();
  readonly #maxEntries: number;
  readonly #ttlMs: number;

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
    const cached = this.#entries.get(key);
    if (cached && cached.expiresAtMs > nowMs) {
      this.#entries.set(key, cached);
      return cached.value;
    }
    if (cached) this.#entries.delete(key);
    const value = lookUp();
    if (this.#maxEntries > 0) {
      const expiresAtMs = nowMs + this.#ttlMs;
      this.#put({ key, value, expiresAtMs }, getSignal);
    }
    return value;
  }

  #put(cached: Cached<K, V>, getSignal: () => AbortSignal): void {
    const { key, value } = cached;
    if (this.#entries.size >= this.#maxEntries) this.#entries.delete(this.#entries.oldest!.key);
    this.#entries.set(key, cached);
    if (!isPromiseLike(value)) return;
    const evict = (): void => {
      if (this.#entries.get(key) === cached) this.#entries.delete(key);
    };
    getSignal().addEventListener("abort", evict, { once: true });
    value.then((found) => void (cached.value = found), evict);
  }
}
