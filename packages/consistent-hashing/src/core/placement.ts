/**
 * An algorithm that maps a key's hash to a slot, the small integer that identifies a node while it
 * is a member. It reads names and weights from the locator's `Membership`. A hash is passed as two
 * signed 32-bit halves; `high` is 0 for a 32-bit hash.
 */
export interface Placement {
  /** Returns the slot that owns the hash. Requires at least one node. Does not allocate. */
  find(low: number, high: number): number;
  /**
   * Offers slots in preference order, starting with the result of `find`, and returns the
   * first that is accepted. A slot may be offered more than once. Returns -1 after every slot
   * was rejected.
   */
  visit(low: number, high: number, accept: (slot: number) => boolean): number;
  /**
   * Checks that nodes with these weights are valid and fit. `freed` is the weight of the node that
   * they replace, or 0 if there is none.
   *
   * @throws {ConsistentHashingError} `invalid-weight`, `full`
   */
  checkWeights(weights: readonly number[], freed: number): void;
  /** Adds slots that are already in the membership, in the given order. */
  add(slots: readonly number[]): void;
  /** Removes a slot. Called while its node is still in the membership. */
  remove(slot: number): void;
  /**
   * Checks that `amount` of a slot's weight, possibly all of it, can be removed.
   *
   * @throws {ConsistentHashingError} `not-last`
   */
  checkShrink?(slot: number, amount: number): void;
  /** Called after a slot's weight has changed in the membership. */
  updateWeight(slot: number, before: number): void;
  /** Returns the size of the lookup tables, in bytes. */
  memoryBytes(): number;
  /** Returns the hash space as ordered ranges, if the algorithm assigns contiguous ranges. */
  segments?(): Segments | undefined;
  /** Returns the bucket assignments, if placement depends on more than the current nodes. */
  history?(): BucketHistory;
  /** Replaces the first `add` with a saved `history` of the same nodes. */
  restore?(history: BucketHistory): void;
  /** Returns the slots in the order they were added, if placement depends on that order. */
  joined?(): readonly number[];
}

/**
 * A partition of the 32-bit hash space. Range `i` belongs to `slots[i]` and extends from
 * `starts[i]` to `starts[i + 1]`, or to 2^32 for the last range. `starts[0]` is 0.
 */
export interface Segments {
  readonly starts: Float64Array;
  readonly slots: Int32Array;
}

/** The slot that owns each bucket, and the removed buckets, oldest first. */
export interface BucketHistory {
  readonly buckets: readonly (number | null)[];
  readonly removed: readonly number[];
}
