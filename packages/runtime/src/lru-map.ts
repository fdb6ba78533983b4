interface Link<K, V> {
  readonly key: K;
  value: V;
  older: Link<K, V> | undefined;
  newer: Link<K, V> | undefined;
}

/**
 * A map in the order of each key's last `set`. It has no size limit: the caller deletes `oldest`.
 * The order is in a linked list, because finding the first key of a `Map` is slow under churn, when
 * V8 must scan past the deleted entries.
 */
export class LruMap<K, V> implements Iterable<[K, V]> {
  readonly #links = new Map<K, Link<K, V>>();
  #oldest: Link<K, V> | undefined;
  #newest: Link<K, V> | undefined;

  get size(): number {
    return this.#links.size;
  }

  get oldest(): { readonly key: K; readonly value: V } | undefined {
    return this.#oldest;
  }

  /** Does not change the order. */
  get(key: K): V | undefined {
    return this.#links.get(key)?.value;
  }

  set(key: K, value: V): void {
    let link = this.#links.get(key);
    if (link) this.#unlink(link);
    else this.#links.set(key, (link = { key, value, older: undefined, newer: undefined }));
    link.value = value;
    link.older = this.#newest;
    link.newer = undefined;
    if (this.#newest) this.#newest.newer = link;
    else this.#oldest = link;
    this.#newest = link;
  }

  delete(key: K): void {
    const link = this.#links.get(key);
    if (link) this.#unlink(link);
    this.#links.delete(key);
  }

  clear(): void {
    this.#links.clear();
    this.#oldest = this.#newest = undefined;
  }

  /** Oldest first. The map must not change meanwhile. */
  *[Symbol.iterator](): Generator<[K, V]> {
    for (let link = this.#oldest; link; link = link.newer) yield [link.key, link.value];
  }

  #unlink({ older, newer }: Link<K, V>): void {
    if (older) older.newer = newer;
    else this.#oldest = newer;
    if (newer) newer.older = older;
    else this.#newest = older;
  }
}
