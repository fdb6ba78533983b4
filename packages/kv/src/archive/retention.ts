import type { ObjectStore } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { KvError } from "../kv-error.ts";
import { type ArchivedPart, isFull, type Position } from "./archived-part.ts";
import { Chains, endOf } from "./chains.ts";
import { checkPart, firstRevisionOf, isEncrypted } from "./check-part.ts";

const DAY_MS = 86_400_000;

/** Selects the states that stay restorable after pruning. The newest state is always retained. */
export interface Retention {
  /** Retains every part of this many past days. */
  readonly days: number;
  /** Retains the last part of each day (UTC) for this many past days. @default 0 */
  readonly daily?: number;
  /** Retains the parts that these positions need, whatever their age. @default [] */
  readonly positions?: readonly Position[];
  /**
   * Whether to reject pruning if a part that replaces removed ones cannot be checked, because it is
   * encrypted and no keys were given, or because reading is not permitted. @default true
   */
  readonly verify?: boolean;
}

/**
 * Returns the parts that may be removed, in creation order.
 *
 * A part may be removed only if every retained state of its history has a complete chain without
 * it. The parts that replace it are read first. If one is corrupt, the policy is applied again as
 * if that part did not exist.
 */
export async function prunable(
  objects: ObjectStore,
  all: readonly ArchivedPart[],
  retention: Retention,
  nowMs: number,
): Promise<readonly ArchivedPart[]> {
  const checked = new Set<ArchivedPart>();
  const corrupt = new Set<ArchivedPart>();
  // Each further iteration has found another corrupt part, so the loop ends.
  for (;;) {
    const parts = all.filter((part) => !corrupt.has(part));
    const removed = await unneededParts(objects, parts, retention, nowMs);
    const known = corrupt.size;
    for (const part of replacementsOf(new Set(removed), all)) {
      if (checked.has(part)) continue;
      checked.add(part);
      if (await isCorrupt(objects, part, retention)) corrupt.add(part);
    }
    if (corrupt.size === known) return removed;
  }
}

/**
 * Returns the first retained full part of the same history at or after each removed part, and the
 * retained parts that end in the same state as a removed one.
 */
function replacementsOf(
  removed: ReadonlySet<ArchivedPart>,
  all: readonly ArchivedPart[],
): Set<ArchivedPart> {
  const ends = new Set([...removed].map(endOf));
  const replacements = new Set(all.filter((part) => !removed.has(part) && ends.has(endOf(part))));
  const nextFull = new Map<string, ArchivedPart>();
  // A consolidated part has the time of the last part that it replaces, and must be seen first.
  const newestFirst = all.toSorted(
    (a, b) => b.madeAtMs - a.madeAtMs || a.fromRevision - b.fromRevision,
  );
  for (const part of newestFirst) {
    const replacement = nextFull.get(part.history);
    if (removed.has(part)) {
      if (replacement) replacements.add(replacement);
    } else if (isFull(part)) nextFull.set(part.history, part);
  }
  return replacements;
}

/** Rethrows only a transient error. Pruning with `verify: false` needs no read access. */
function ignoreUnreadable(error: unknown): undefined {
  if (error instanceof KvError && error.code === "unavailable") throw error;
}

async function isCorrupt(
  objects: ObjectStore,
  part: ArchivedPart,
  { verify = true }: Retention,
): Promise<boolean> {
  const requireCheck = (cause: unknown): undefined => {
    if (!verify) return;
    const message =
      `nothing was pruned, because ${part.name} replaces older parts and cannot be checked ` +
      `(${messageOf(cause)}); pass its keys or allow reading it, or set verify: false`;
    throw new KvError("invalid-option", message, { cause });
  };
  const fault = await checkPart(objects, part).catch(
    (error: unknown) => ignoreUnreadable(error) ?? requireCheck(error),
  );
  if (!fault) return false;
  if (await isEncrypted(objects, part)) return requireCheck(fault.error) ?? false;
  const message = `Retaining the backup parts that ${part.name} replaces: ${fault.error.message}`;
  emitWarning("QUORATE_BACKUP_CORRUPT", message);
  return true;
}

/**
 * Applies the policy. If a retained state has no chain, the listing may be incomplete or the
 * missing object may yet be recovered, so its whole history is retained.
 */
async function unneededParts(
  objects: ObjectStore,
  parts: readonly ArchivedPart[],
  retention: Retention,
  nowMs: number,
): Promise<readonly ArchivedPart[]> {
  const { positions = [] } = retention;
  const chains = new Chains(parts);
  const wanted = retainedByTime(parts, chains, retention, nowMs);
  const brokenHistories = new Set<string>();
  const covering = chains.covering(positions);
  const firstRevisions = new Map<ArchivedPart, number>();
  // The name of a full part does not show how many earlier revisions it contains.
  const contains = async (part: ArchivedPart, revision: number): Promise<boolean> => {
    if (!isFull(part) || revision === part.revision) return true;
    const first =
      firstRevisions.get(part) ??
      (await firstRevisionOf(objects, part).catch(ignoreUnreadable)) ??
      0;
    firstRevisions.set(part, first);
    return first <= revision;
  };
  for (const [index, { history, revision }] of positions.entries()) {
    const part = covering[index];
    const last = part && (await contains(part, revision)) && chains.lastFor(part, revision);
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
