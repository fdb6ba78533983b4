/** Maximum number of points on a ring. The tables then use about 160 MiB. */
export const MAX_POINTS: number = 2 ** 24;
const MIN_BUCKET_BITS = 4;
const MAX_BUCKET_BITS = 22;
const RANK_LIMIT = 2 ** 21;
const MAX_POSITION = 0xffffffff;

/**
 * A ring of points at positions from 0 to 2^32-1, each owned by a slot. A position belongs to the
 * first point at or after it, wrapping around. The caller orders points that collide, so every
 * process resolves a collision the same way.
 *
 * An index maps the leading bits of a position to the first point with those bits. It has about as
 * many entries as there are points, so a lookup scans only one or two points.
 */
export class PointRing {
  readonly #precedes: (slot: number, other: number) => boolean;
  /**
   * Interleaved positions and owners, so a lookup causes one cache miss instead of two. A final
   * sentinel at the maximum position has the first point's owner, which implements the wraparound.
   */
  #points = new Uint32Array(2);
  /**
   * The index. `#starts[position >>> #shift]` is the first point whose leading bits are at least
   * those of `position`, or the sentinel if there is none.
   */
  #starts = new Uint32Array(1 << MIN_BUCKET_BITS);
  #shift = 32 - MIN_BUCKET_BITS;
  #count = 0;

  /** `precedes(a, b)` returns true if slot `a` wins a collision with slot `b`. */
  constructor(precedes: (slot: number, other: number) => boolean) {
    this.#precedes = precedes;
  }

  get count(): number {
    return this.#count;
  }

  memoryBytes(): number {
    return this.#points.byteLength + this.#starts.byteLength;
  }

  /**
   * Returns the index of the first point at or after a signed or unsigned position. The index
   * `count` is the sentinel.
   */
  successor(position: number): number {
    const wanted = position >>> 0;
    const points = this.#points;
    let at = 2 * (this.#starts[wanted >>> this.#shift] as number);
    while ((points[at] as number) < wanted) at += 2;
    return at >>> 1;
  }

  /** Returns a point's position. The sentinel, at index `count`, has position 2^32-1. */
  positionAt(index: number): number {
    return this.#points[2 * index] as number;
  }

  /** Returns a point's owner, for an index from 0 to `count`. */
  ownerAt(index: number): number {
    return this.#points[2 * index + 1] as number;
  }

  /** Returns the slot that owns a position. */
  find(position: number): number {
    const wanted = position >>> 0;
    const points = this.#points;
    let at = 2 * (this.#starts[wanted >>> this.#shift] as number);
    while ((points[at] as number) < wanted) at += 2;
    return points[at + 1] as number;
  }

  /** Replaces all points. Each slot's rank, which must be below 2^21, orders colliding points. */
  replace(positions: Uint32Array, slots: Int32Array, ranks: Int32Array): void {
    this.#count = positions.length;
    this.#reserve(positions.length);
    // A 32-bit position and a 21-bit rank fit in one double, and doubles sort fastest.
    const keys = new Float64Array(positions.length);
    const slotOfRank = new Int32Array(ranks.length);
    for (const [slot, rank] of ranks.entries()) slotOfRank[rank] = slot;
    for (let at = 0; at < keys.length; at++) {
      const rank = ranks[slots[at] as number] as number;
      slotOfRank[rank] = slots[at] as number;
      keys[at] = (positions[at] as number) * RANK_LIMIT + rank;
    }
    keys.sort();
    for (let at = 0; at < keys.length; at++) {
      const key = keys[at] as number;
      const position = Math.floor(key / RANK_LIMIT);
      this.#points[2 * at] = position;
      this.#points[2 * at + 1] = slotOfRank[key - position * RANK_LIMIT] as number;
    }
    this.#writeSentinel();
    this.#rebuildIndex();
  }

  /**
   * Inserts the sorted points of one slot, in time linear in the ring size. Working backwards, it
   * shifts each run of existing points between two new points exactly once.
   */
  insert(added: Uint32Array, slot: number): void {
    if (this.#count === 0) {
      this.replace(added, new Int32Array(added.length).fill(slot), new Int32Array(slot + 1));
      return;
    }
    this.#reserve(this.#count + added.length);
    const points = this.#points;
    let end = this.#count;
    for (let index = added.length - 1; index >= 0; index--) {
      const position = added[index] as number;
      const at = this.#insertionIndex(position, slot, end);
      points.copyWithin(2 * (at + index + 1), 2 * at, 2 * end);
      points[2 * (at + index)] = position;
      points[2 * (at + index) + 1] = slot;
      end = at;
    }
    this.#count += added.length;
    this.#writeSentinel();
    if (this.#bucketBits() === 32 - this.#shift) this.#updateIndex(added);
    else this.#rebuildIndex();
  }

  /** Removes all points of a slot, in time linear in the ring size. */
  remove(slot: number): void {
    const points = this.#points;
    let retained = 0;
    for (let at = 0; at < this.#count; at++) {
      if (points[2 * at + 1] === slot) continue;
      points[2 * retained] = points[2 * at] as number;
      points[2 * retained + 1] = points[2 * at + 1] as number;
      retained++;
    }
    this.#count = retained;
    this.#writeSentinel();
    this.#rebuildIndex();
  }

  /** Finds the index for a new point. Points from `end` onward may already have been shifted. */
  #insertionIndex(position: number, slot: number, end: number): number {
    let at = this.#starts[position >>> this.#shift] as number;
    while (at < end && this.positionAt(at) < position) at++;
    while (at < end && this.positionAt(at) === position && this.#precedes(this.ownerAt(at), slot)) {
      at++;
    }
    return at;
  }

  #reserve(count: number): void {
    if (2 * count < this.#points.length) return;
    // With one eighth of spare capacity, repeated additions copy each point only a few times.
    const points = new Uint32Array(2 * (count + (count >>> 3) + 1));
    points.set(this.#points.subarray(0, 2 * Math.min(this.#count, this.#points.length >>> 1)));
    this.#points = points;
  }

  #writeSentinel(): void {
    this.#points[2 * this.#count] = MAX_POSITION;
    this.#points[2 * this.#count + 1] = this.ownerAt(0);
  }

  #bucketBits(): number {
    const bits = 32 - Math.clz32(this.#count);
    return Math.max(MIN_BUCKET_BITS, Math.min(MAX_BUCKET_BITS, bits));
  }

  #rebuildIndex(): void {
    const bits = this.#bucketBits();
    this.#shift = 32 - bits;
    if (this.#starts.length !== 1 << bits) this.#starts = new Uint32Array(1 << bits);
    const starts = this.#starts;
    let at = 0;
    for (let bucket = 0; bucket < starts.length; bucket++) {
      while (at < this.#count && this.positionAt(at) >>> this.#shift < bucket) at++;
      starts[bucket] = at;
    }
  }

  /** Advances each index entry by the number of `added` points with smaller leading bits. */
  #updateIndex(added: Uint32Array): void {
    const starts = this.#starts;
    let bucket = 0;
    for (let addedBefore = 0; addedBefore <= added.length; addedBefore++) {
      const end =
        addedBefore === added.length
          ? starts.length - 1
          : (added[addedBefore] as number) >>> this.#shift;
      for (; bucket <= end; bucket++) starts[bucket] = (starts[bucket] as number) + addedBefore;
    }
  }
}
