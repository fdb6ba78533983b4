import { ConsistentHashingError } from "../consistent-hashing-error.ts";
import { mix32, murmur3Bits } from "../hash/murmur3.ts";
import type { Membership } from "./membership.ts";
import type { Placement, Segments } from "./placement.ts";
import { MAX_POINTS, PointRing } from "./point-ring.ts";
import { GOLDEN } from "./rehash.ts";

/**
 * A hash ring with virtual nodes (Karger et al., "Consistent hashing and random trees", STOC 1997).
 * A node's point count depends only on its own weight, so a change never moves keys between
 * unaffected nodes.
 */
export class RingPlacement implements Placement {
  readonly #members: Membership;
  readonly #pointsPerWeight: number;
  readonly #seed: number;
  readonly #ring: PointRing;

  constructor(members: Membership, pointsPerWeight: number, seed: number) {
    this.#members = members;
    this.#pointsPerWeight = pointsPerWeight;
    this.#seed = seed;
    this.#ring = new PointRing((slot, other) => members.name(slot) < members.name(other));
  }

  find(low: number): number {
    return this.#ring.find(low);
  }

  visit(low: number, _high: number, accept: (slot: number) => boolean): number {
    return visitRing(this.#ring, low, accept);
  }

  checkWeights(weights: readonly number[], freed: number): void {
    const added = weights.reduce((sum, weight) => sum + this.#pointCount(weight), 0);
    checkPoints(this.#ring.count + added - (freed === 0 ? 0 : this.#pointCount(freed)));
  }

  add(slots: readonly number[]): void {
    addPoints(this.#ring, this.#members, slots, (slot) => this.#points(slot, 0));
  }

  remove(slot: number): void {
    this.#ring.remove(slot);
  }

  updateWeight(slot: number, before: number): void {
    const count = this.#pointCount(before);
    const added = this.#points(slot, count);
    if (added.length > 0) {
      this.#ring.insert(added.sort(), slot);
    } else if (this.#pointCount(this.#members.weight(slot)) < count) {
      this.#ring.remove(slot);
      this.#ring.insert(this.#points(slot, 0).sort(), slot);
    }
  }

  memoryBytes(): number {
    return this.#ring.memoryBytes();
  }

  segments(): Segments {
    return ringSegments(this.#ring);
  }

  #pointCount(weight: number): number {
    return Math.max(1, Math.round(weight * this.#pointsPerWeight));
  }

  /** Returns a slot's points, skipping the first `from`. */
  #points(slot: number, from: number): Uint32Array {
    const count = this.#pointCount(this.#members.weight(slot));
    return nodePoints(this.#members.name(slot), from, count, this.#seed);
  }
}

/**
 * Computes a node's points with indices from `from` to `count - 1`. Two hashes of the name keep
 * nodes distinct if one hash collides. Both mixing steps are bijections, so a node's own points
 * never collide.
 */
export function nodePoints(name: string, from: number, count: number, seed: number): Uint32Array {
  const first = murmur3Bits(name, seed);
  const second = murmur3Bits(name, ~seed);
  const points = new Uint32Array(Math.max(0, count - from));
  for (let at = 0; at < points.length; at++) {
    points[at] = mix32(mix32(first + Math.imul(from + at, GOLDEN)) ^ second);
  }
  return points;
}

/**
 * Inserts the points of a single slot. For several slots, the ring must be empty, and all points
 * are sorted together.
 */
export function addPoints(
  ring: PointRing,
  members: Membership,
  slots: readonly number[],
  pointsOf: (slot: number) => Uint32Array,
): void {
  const [only] = slots;
  if (slots.length === 1 && only !== undefined) {
    ring.insert(pointsOf(only).sort(), only);
    return;
  }
  const points = slots.map(pointsOf);
  const count = points.reduce((sum, { length }) => sum + length, 0);
  const positions = new Uint32Array(count);
  const owners = new Int32Array(count);
  let at = 0;
  for (const [index, slot] of slots.entries()) {
    const slotPoints = points[index] as Uint32Array;
    positions.set(slotPoints, at);
    owners.fill(slot, at, at + slotPoints.length);
    at += slotPoints.length;
  }
  ring.replace(positions, owners, members.ranks());
}

/** @throws {ConsistentHashingError} `full` */
export function checkPoints(count: number): void {
  if (count <= MAX_POINTS) return;
  throw new ConsistentHashingError(
    "full",
    `a ring can have at most ${MAX_POINTS} points, but these nodes and weights need ${count}`,
  );
}

/** Offers the owner of each point, starting at `position` and going once around the ring. */
export function visitRing(
  ring: PointRing,
  position: number,
  accept: (slot: number) => boolean,
): number {
  const from = ring.successor(position);
  for (let step = 0; step < ring.count; step++) {
    const slot = ring.ownerAt((from + step) % ring.count);
    if (accept(slot)) return slot;
  }
  return -1;
}

/** Converts the ring to segments. Each point is the last position of its owner's segment. */
export function ringSegments(ring: PointRing): Segments {
  const starts: number[] = [0];
  const slots: number[] = [];
  for (let at = 0; at < ring.count; at++) {
    const end = ring.positionAt(at) + 1;
    // If several points collide, only the first owns any hashes.
    if (end === starts.at(-1)) continue;
    slots.push(ring.ownerAt(at));
    starts.push(end);
  }
  if (starts.at(-1) === 2 ** 32) starts.pop();
  else slots.push(ring.ownerAt(0));
  return { starts: Float64Array.from(starts), slots: Int32Array.from(slots) };
}
