/** The admission rules for a try, which is a request that does not wait. */
import type { Contender, Role } from "../store/coordination-store.ts";
import { decodePermits } from "./admission.ts";

/** The access that a caller requests in one queue. */
export interface Demand {
  readonly role: Role;
  /** The semaphore's total number of permits, or 1 for any other lock. */
  readonly totalPermits: number;
  /** The metadata to store, including the permits prefix. */
  readonly metadata: string;
}

/** Whether a contender with this demand is admitted directly behind `ahead`. */
export function fitsBehind(ahead: readonly Contender[], demand: Demand): boolean {
  if (demand.role === "shared") return ahead.every(({ role }) => role === "shared");
  if (demand.totalPermits === 1) return ahead.length === 0;
  let taken = decodePermits(demand.metadata).permits;
  for (const { metadata } of ahead) taken += decodePermits(metadata).permits;
  return taken <= demand.totalPermits;
}

/** Returns `HeldLock.alongside` for a contender that is admitted behind `ahead`. */
export function alongsideOf(ahead: readonly Contender[], demand: Demand): readonly string[] {
  return demand.totalPermits === 1 ? [] : ahead.map(({ ref }) => ref).toReversed();
}

/** The slash keeps the notices inside the key range that etcd's permissions grant for the lock. */
const NOTICE_SUFFIX = "/!tries";
const MAX_STEM_BYTES = 255 - NOTICE_SUFFIX.length;

/**
 * Returns the queue in which tries of `queue` give notice that they are undecided. A notice names
 * its contender, so long names that are cut to the same stem can share the queue.
 */
export function noticeQueueOf(queue: string): string {
  const { read } = new TextEncoder().encodeInto(queue, new Uint8Array(MAX_STEM_BYTES));
  return queue.slice(0, read) + NOTICE_SUFFIX;
}

export function isNoticeQueue(queue: string): boolean {
  return queue.endsWith(NOTICE_SUFFIX);
}
