const BUCKET_BITS = 11;

/**
 * A map from keys to entries, split into hash buckets. Growing or sorting one `Map` of a million
 * keys would block the event loop; here each step touches one bucket.
 *
 * The *scan order*, by bucket and then by key, is the same on every node. It is part of the
 * protocol, so the hash and the number of buckets must not change.
 */
export class KeyTable<Entry> {
  readonly #buckets: (Map<string, Entry> | undefined)[] = Array(2 ** BUCKET_BITS);

  get(key: string): Entry | undefined {
    return this.#buckets[bucketOf(key)]?.get(key);
  }

  set(key: string, entry: Entry): void {
    (this.#buckets[bucketOf(key)] ??= new Map()).set(key, entry);
  }

  delete(key: string): void {
    this.#buckets[bucketOf(key)]?.delete(key);
  }

  /** Returns the keys that one bucket holds now, in any order. */
  keysIn(bucket: number): readonly string[] {
    return [...(this.#buckets[bucket]?.keys() ?? [])];
  }

  /** Returns the buckets that hold keys. */
  usedBuckets(): readonly number[] {
    return this.#buckets.flatMap((keys, bucket) => (keys?.size ? [bucket] : []));
  }

  /** Iterates in scan order over the keys that follow `after`, or over all keys. */
  *scan(after: string | undefined): Generator<string> {
    const first = after === undefined ? 0 : bucketOf(after);
    for (let bucket = first; bucket < this.#buckets.length; bucket++) {
      if (!this.#buckets[bucket]) continue;
      for (const key of this.keysIn(bucket).toSorted()) {
        if (after === undefined || bucket > first || key > after) yield key;
      }
    }
  }
}

/** Whether `one` comes before `other` in scan order. */
export function precedes(one: string, other: string): boolean {
  const distance = bucketOf(other) - bucketOf(one);
  return distance === 0 ? one < other : distance > 0;
}

/** A multiplicative hash that starts at 0, so `""` and `"\0"` are the first keys of a scan. */
export function bucketOf(key: string): number {
  let hash = 0;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x9e3779b1);
  return hash >>> (32 - BUCKET_BITS);
}
