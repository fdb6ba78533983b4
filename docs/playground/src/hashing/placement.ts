import { createRing, type Locator, type MovedRange, plan } from "@quorate/consistent-hashing";

export const NODE_NAMES = ["A", "B", "C", "D", "E", "F", "G", "H"];
export const KEY_COUNT = 300;
const KEYS = Array.from({ length: KEY_COUNT }, (_, at) => `key-${at + 1}`);

/** A change of the nodes, with the same number of virtual nodes before and after it. */
export interface Change {
  readonly before: readonly string[];
  readonly after: readonly string[];
  readonly virtualNodes: number;
}

export interface PlacedKey {
  readonly key: string;
  readonly hash: number;
  readonly from: string;
  readonly to: string;
}

export interface Placements {
  readonly ring: readonly PlacedKey[];
  readonly modulo: readonly PlacedKey[];
  /** The ring after the change, as ranges of hashes with their owners in `to`. */
  readonly arcs: readonly MovedRange[];
  readonly movedArcs: readonly MovedRange[];
}

/** Places the keys before and after a change, on the shipped ring and by `hash % nodes`. */
export function placeKeys({ before, after, virtualNodes }: Change): Placements {
  const ringOf = (nodes: readonly string[]): Locator =>
    createRing({ nodes, pointsPerWeight: virtualNodes });
  const old = ringOf(before);
  const ring = ringOf(after);
  const keys = KEYS.map((key) => ({ key, hash: Number(ring.hashOf(key)) }));
  return {
    ring: keys.map(({ key, hash }) => ({ key, hash, from: old.locate(key), to: ring.locate(key) })),
    modulo: keys.map(({ key, hash }) => ({
      key,
      hash,
      from: before[hash % before.length]!,
      to: after[hash % after.length]!,
    })),
    arcs: plan(ringOf([]), ring).ranges,
    movedArcs: plan(old, ring).ranges,
  };
}

export function hasMoved({ from, to }: PlacedKey): boolean {
  return from !== to;
}

/** Describes how even the ring is, given the number of keys of each node. */
export function describeSpread(counts: readonly number[]): string {
  const fewest = Math.min(...counts);
  const most = Math.max(...counts);
  if (counts.length === 1) return `The only node has all ${most} keys.`;
  if (fewest === most) return `On the ring, each node has ${most} keys.`;
  return `On the ring, each node has ${fewest} to ${most} keys; more virtual nodes even that out.`;
}
