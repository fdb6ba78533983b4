/** The revision at which a store continues after a restore or a recovery. */

/** More revisions than a store can have used since its backup: 11 days at 1,000 per second. */
const SKIPPED_REVISIONS = 1_000_000_000;
/** 2025-01-01T00:00:00Z. */
const EPOCH_MS = 1_735_689_600_000;
/** Above the average write rate of any store, so that its revisions never overtake the clock. */
const REVISIONS_PER_MS = 100;
/** Reached in 2069. LMDB keys have 48 bits for a revision, so a wrong clock leaves half of them. */
const MAX_CLOCK_REVISION = 2 ** 47;

/**
 * Returns a revision above all that an earlier history of the store has issued, also one that no
 * backup records. It is a multiple of the time. If the clock is behind `highest`, it is wrong or
 * the revision was advanced by hand, and a fixed number of revisions is skipped instead.
 *
 * @param highest The highest revision that the store is known to have reached.
 */
export function nextRevision(highest: number, nowMs: number): number {
  const ofClock = Math.min(Math.floor(nowMs - EPOCH_MS) * REVISIONS_PER_MS, MAX_CLOCK_REVISION);
  return ofClock > highest ? ofClock : highest + SKIPPED_REVISIONS + 1;
}
