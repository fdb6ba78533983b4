import type { ArchivedPart, Position } from "./archived-part.ts";
import { Chains } from "./chains.ts";

const DAY_MS = 86_400_000;

/** The states that stay restorable after pruning. The newest always does. */
export interface Retention {
  /** Retains every part of this many past days. */
  readonly days: number;
  /** Retains the last part of each day (UTC) for this many past days. @default 0 */
  readonly daily?: number;
  /** Retains the parts that these positions need, whatever their age. @default [] */
  readonly positions?: readonly Position[];
}

/**
 * Returns the parts that may be removed, in creation order.
 *
 * Evidence required: every retained state of the part's history has a complete chain without it.
 * If one has no chain, the listing may be incomplete or someone may yet put the missing object
 * back, so that whole history is retained.
 */
export function prunable(
  parts: readonly ArchivedPart[],
  retention: Retention,
  nowMs: number,
): readonly ArchivedPart[] {
  const { positions = [] } = retention;
  const chains = new Chains(parts);
  const wanted = retainedByTime(parts, chains, retention, nowMs);
  const brokenHistories = new Set<string>();
  const covering = chains.covering(positions);
  for (const [index, { history, revision }] of positions.entries()) {
    const part = covering[index];
    const last = part && chains.lastFor(part, revision);
    if (last) wanted.push(last);
    else brokenHistories.add(history);
  }
  const retained = new Set<ArchivedPart>();
  for (const part of wanted) {
    if (!chains.has(part)) brokenHistories.add(part.history);
    // Chains share their beginnings. Stopping at a retained part visits each part only once.
    let at: ArchivedPart | undefined = part;
    for (; at && !retained.has(at); at = chains.previous(at)) retained.add(at);
  }
  const isKept = (part: ArchivedPart): boolean =>
    retained.has(part) || brokenHistories.has(part.history);
  const removed = parts.filter((part) => !isKept(part));
  if (removed.length > 0) {
    const remaining = new Chains(parts.filter(isKept));
    const lost = wanted.find((part) => chains.has(part) && !remaining.has(part));
    if (lost) throw new Error(`invariant violated: pruning would break the chain of ${lost.name}`);
  }
  return removed;
}

function retainedByTime(
  parts: readonly ArchivedPart[],
  chains: Chains,
  { days, daily = 0 }: Retention,
  nowMs: number,
): ArchivedPart[] {
  const isWithin = (part: ArchivedPart, count: number): boolean =>
    part.madeAtMs >= nowMs - count * DAY_MS;
  const lastOfDay = new Map<number, ArchivedPart>();
  for (const part of parts) {
    if (isWithin(part, daily)) lastOfDay.set(Math.floor(part.madeAtMs / DAY_MS), part);
  }
  // The state at the start of the retention period comes from an earlier part.
  const atStart = parts.findLast((part) => chains.has(part) && !isWithin(part, days));
  const recent = parts.filter((part) => isWithin(part, days));
  return [...recent, ...lastOfDay.values(), atStart, parts.at(-1)].filter(
    (part) => part !== undefined,
  );
}
