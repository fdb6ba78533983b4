import { mix32 } from "../hash/murmur3.ts";
import type { Membership } from "./membership.ts";

/** 2^32 divided by the golden ratio. Its successive multiples are evenly spread. */
export const GOLDEN = 0x9e3779b9;
const EXTRA_ATTEMPTS = 32;
const ATTEMPTS_PER_NODE = 4;

/**
 * Implements `Placement.visit` for algorithms without a natural preference order. The key is
 * rehashed repeatedly, so each later choice is as stable under membership changes as the first.
 * Rehashing can miss a node by chance, so a final pass offers all nodes in name order, starting
 * after the key's primary node.
 */
export function visitByRehash(
  find: (low: number, high: number) => number,
  members: Membership,
  low: number,
  high: number,
  accept: (slot: number) => boolean,
): number {
  const first = find(low, high);
  if (accept(first)) return first;
  const attempts = EXTRA_ATTEMPTS + ATTEMPTS_PER_NODE * members.size;
  for (let attempt = 1; attempt < attempts; attempt++) {
    const rehashed = mix32(low + Math.imul(attempt, GOLDEN));
    const slot = find(rehashed, high === 0 ? 0 : mix32(high ^ rehashed));
    if (accept(slot)) return slot;
  }
  const from = members.rank(members.name(first));
  for (let step = 1; step < members.size; step++) {
    const slot = members.byName[(from + step) % members.size] as number;
    if (accept(slot)) return slot;
  }
  return -1;
}
