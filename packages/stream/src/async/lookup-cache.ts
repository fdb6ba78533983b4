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

interface Cached<K, V> {
  readonly key: K;
  readonly expiresAtMs: number;
  /** A promise until the lookup resolves, so that concurrent records of one key share it. */
  value: V | PromiseLike<V>;
  older: Cached<K, V> | undefined;
  newer: Cached<K, V> | undefined;
}

/** An LRU cache of lookup results. It is not checkpointed, and does not cache failures. */
export class LookupCache<K, V> {
  readonly #entries = new Map<K, Cached<K, V>>();
  readonly #maxEntries: number;
  readonly #ttlMs: number;
  /** A list by last use. The map's own order is slow, because V8 scans its deleted entries. */
  #oldest: Cached<K, V> | undefined;
  #newest: Cached<K, V> | undefined;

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
      this.#unlink(cached);
      this.#append(cached);
      return cached.value;
    }
    if (cached) this.#evict(cached);
    const value = lookUp();
    if (this.#maxEntries > 0) {
      const expiresAtMs = nowMs + this.#ttlMs;
      this.#put({ key, value, expiresAtMs, older: undefined, newer: undefined }, getSignal);
    }
    return value;
  }

  #put(cached: Cached<K, V>, getSignal: () => AbortSignal): void {
    const { key, value } = cached;
    if (this.#entries.size >= this.#maxEntries) this.#evict(this.#oldest!);
    this.#entries.set(key, cached);
    this.#append(cached);
    if (!isPromiseLike(value)) return;
    const evict = (): void => {
      if (this.#entries.get(key) === cached) this.#evict(cached);
    };
    getSignal().addEventListener("abort", evict, { once: true });
    value.then((found) => void (cached.value = found), evict);
  }

  #evict(cached: Cached<K, V>): void {
    this.#entries.delete(cached.key);
    this.#unlink(cached);
  }

  #append(cached: Cached<K, V>): void {
    cached.older = this.#newest;
    if (this.#newest) this.#newest.newer = cached;
    else this.#oldest = cached;
    this.#newest = cached;
  }

  #unlink(cached: Cached<K, V>): void {
    const { older, newer } = cached;
    if (older) older.newer = newer;
    else this.#oldest = newer;
    if (newer) newer.older = older;
    else this.#newest = older;
    cached.older = cached.newer = undefined;
  }
}
