/** Maps keys to shards. A `Locator` of `@quorate/consistent-hashing` implements it. */
export interface ShardLocator {
  /** Returns the name of the shard that owns the key. The mapping must never change. */
  locate(key: string): string;
}
