import { type ArchivedPart, Chains } from "./archived-part.ts";

const DAY_MS = 86_400_000;

/** The moments that stay restorable after pruning. The newest always does. */
export interface Retention {
  /** Retains every part of this many past days. */
  readonly days: number;
  /** Retains the last part of each day (UTC) for this many past days. @default 0 */
  readonly daily?: number;
}

/** Returns the parts that no retained moment needs, in creation order. */
export function prunable(
  parts: readonly ArchivedPart[],
  { days, daily = 0 }: Retention,
  nowMs: number,
): readonly ArchivedPart[] {
  const chains = new Chains(parts);
  const isSince = (count: number) => (part: ArchivedPart) =>
    part.madeAtMs >= nowMs - count * DAY_MS;
  const wanted = parts.filter(isSince(days));
  // The state at the start of the retention period comes from an earlier part.
  const before = parts.findLast((part) => chains.has(part) && !isSince(days)(part));
  if (before) wanted.push(before);
  const ofDay = new Map(parts.filter(isSince(daily)).map((part) => [dayOf(part), part]));
  const kept = new Set(
    [...wanted, ...ofDay.values()].flatMap((part) => [part, ...chains.to(part)]),
  );
  return parts.filter((part) => !kept.has(part));
}

function dayOf({ madeAtMs }: ArchivedPart): number {
  return Math.floor(madeAtMs / DAY_MS);
}
