/**
 * The rules for which contenders in a queue hold the lock. Every rule depends only on the
 * contenders ahead. New contenders join at the end, so a contender that is admitted stays admitted.
 */
import type { Blockers, Contender, Role } from "../store/coordination-store.ts";

/** Makes the store return no contenders ahead. */
export const NO_BLOCKERS: Blockers = { roles: "any", limit: 0 };
const NEAREST_CONTENDER: Blockers = { roles: "any", limit: 1 };
const NEAREST_WRITER: Blockers = { roles: "exclusive", limit: 1 };

/**
 * A writer waits for every contender ahead. A reader waits for every writer ahead, including one
 * that is still waiting, so neither side starves.
 */
export function blockersOf(role: Role): Blockers {
  return role === "shared" ? NEAREST_WRITER : NEAREST_CONTENDER;
}

/** Returns how many contenders at the front of a mutex or read-write queue hold the lock. */
export function countHolders(contenders: readonly Contender[]): number {
  const firstWriter = contenders.findIndex(({ role }) => role === "exclusive");
  return firstWriter === -1 ? contenders.length : Math.max(1, firstWriter);
}

/** Returns how many contenders at the front of a semaphore's queue fit into `total` permits. */
export function countPermitHolders(contenders: readonly Contender[], total: number): number {
  let taken = 0;
  for (const [index, { metadata }] of contenders.entries()) {
    taken += decodePermits(metadata).permits;
    if (taken > total) return index;
  }
  return contenders.length;
}

/** Stored format: a semaphore contender's metadata starts with this unless it takes one permit. */
const PERMITS_PREFIX = /^quorate-permits=([1-9]\d{0,3});/;

/** Returns the prefix to store in front of a semaphore contender's `metadata`. */
export function permitsPrefix(permits: number, metadata: string): string {
  // Metadata that happens to look like a prefix gets a real one, so it is not misread.
  return permits === 1 && !PERMITS_PREFIX.test(metadata) ? "" : `quorate-permits=${permits};`;
}

/** Splits stored metadata into the number of permits and the caller's metadata. */
export function decodePermits(stored: string): { permits: number; metadata: string } {
  const match = PERMITS_PREFIX.exec(stored);
  if (!match) return { permits: 1, metadata: stored };
  return { permits: Number(match[1]), metadata: stored.slice(match[0].length) };
}
