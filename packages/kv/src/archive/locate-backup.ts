import type { ObjectStore } from "@quorate/runtime";
import { KvError } from "../kv-error.ts";
import { type ArchivedPart, isFull, type Position } from "./archived-part.ts";
import { Chains } from "./chains.ts";
import { firstRevisionOf } from "./check-part.ts";
import { requireNoRivals } from "./rivals.ts";

/** Selects the state to restore. The default is the newest. */
export interface PointInTime {
  /**
   * Restores the store as of this revision. Without `history`, this means the newest history if it
   * has the revision, and otherwise the only other history that has it.
   */
  readonly revision?: number | undefined;
  /** Restores the last part created by this time, in ms since 1970. */
  readonly timeMs?: number | undefined;
  /** Considers only the parts of this history. */
  readonly history?: string | undefined;
}

/** The state that a `PointInTime` selects. */
export interface LocatedBackup extends Position {
  /** The creation time of the part that contains the revision, in ms since 1970. */
  readonly madeAtMs: number;
  /** The chain of parts to read, starting with a full one. */
  readonly parts: readonly ArchivedPart[];
}

/** The maximum number of histories that a message lists. */
const MAX_LISTED_HISTORIES = 10;

/**
 * Resolves a moment to a position and its cheapest chain.
 *
 * @throws {KvError} `not-found`, `compacted`, `wrong-part`, or `invalid-option` if it is ambiguous.
 */
export async function locateBackup(
  objects: ObjectStore,
  all: readonly ArchivedPart[],
  moment: PointInTime,
): Promise<LocatedBackup> {
  const { history, timeMs = Infinity } = moment;
  const parts = history === undefined ? all : all.filter((part) => part.history === history);
  const eligible = parts.filter(({ madeAtMs }) => madeAtMs <= timeMs);
  const newest = eligible.at(-1);
  if (!newest) throw notFound(all, moment);
  if (history === undefined) requireNoRivals(all, "set `history` to choose one");
  requireOneWriter(parts, eligible, timeMs);
  const chains = new Chains(eligible);
  const { revision = newest.revision } = moment;
  const part =
    moment.revision === undefined
      ? newest
      : await partWithRevision(objects, eligible, chains, revision);
  if (!part) throw notFound(all, moment);
  const chain = chains.to(part, revision);
  if (chain.length === 0) throw chains.brokenChain(part);
  return { history: part.history, revision, madeAtMs: part.madeAtMs, parts: chain };
}

/**
 * Throws if several stores were writing to the archive at `timeMs`: that is, if a history other
 * than that of the last eligible part has parts both before and after that time.
 */
function requireOneWriter(
  parts: readonly ArchivedPart[],
  eligible: readonly ArchivedPart[],
  timeMs: number,
): void {
  const later = new Set(parts.slice(eligible.length).map(({ history }) => history));
  const active = new Set(eligible.map(({ history }) => history).filter((id) => later.has(id)));
  const newest = eligible.at(-1);
  if (newest) active.add(newest.history);
  if (active.size > 1) throw ambiguous(`the time ${formatTime(timeMs)}`, parts, active);
}

/**
 * Returns the part from which to restore `revision`: that of the newest history if it has the
 * revision, and otherwise that of the only other history that has it.
 */
async function partWithRevision(
  objects: ObjectStore,
  parts: readonly ArchivedPart[],
  chains: Chains,
  revision: number,
): Promise<ArchivedPart | undefined> {
  const newestFirst = [...new Set(parts.map(({ history }) => history).toReversed())];
  const covering = chains.covering(newestFirst.map((history) => ({ history, revision })));
  const contains = (part: ArchivedPart): boolean =>
    (isFull(part) ? part.revision : part.fromRevision) <= revision && revision <= part.revision;
  // These include parts with a broken chain, which must cause an error instead of another choice.
  const containing = new Map(parts.filter(contains).map((part) => [part.history, part]));
  const candidates: ArchivedPart[] = [];
  let compactRevision = Infinity;
  for (const [index, history] of newestFirst.entries()) {
    let part = covering[index];
    // This is a later full part. Only its header shows whether it reaches back to the revision.
    if (part && !contains(part)) {
      const first = (await firstRevisionOf(objects, part)) ?? revision;
      compactRevision = Math.min(compactRevision, first);
      if (first > revision) part = undefined;
    }
    part ??= containing.get(history);
    if (!part) continue;
    if (index === 0) return part;
    candidates.push(part);
  }
  if (candidates.length > 1) {
    const histories = new Set(candidates.map(({ history }) => history));
    throw ambiguous(`revision ${revision}`, parts, histories);
  }
  if (candidates.length > 0 || compactRevision === Infinity) return candidates[0];
  const message = `no backup has revision ${revision}; the next one in a backup is ${compactRevision}`;
  throw new KvError("compacted", message, { compactRevision });
}

function ambiguous(
  subject: string,
  parts: readonly ArchivedPart[],
  histories: ReadonlySet<string>,
): KvError {
  const choices = describeHistories(parts, histories);
  const message = `${subject} is in several histories; set \`history\` to one of: ${choices}`;
  return new KvError("invalid-option", message);
}

function notFound(
  parts: readonly ArchivedPart[],
  { history, revision, timeMs }: PointInTime,
): KvError {
  if (parts.length === 0) return new KvError("not-found", "the archive has no backups");
  const criteria = [
    revision !== undefined && `revision ${revision}`,
    timeMs !== undefined && `the time ${formatTime(timeMs)}`,
    history !== undefined && `history ${history}`,
  ].filter(Boolean);
  const histories = describeHistories(parts, new Set(parts.map((part) => part.history)));
  const message = `no backup matches ${criteria.join(" and ")}; the archive has: ${histories}`;
  return new KvError("not-found", message);
}

/** Lists histories with the revisions and times of their first and last parts. */
function describeHistories(parts: readonly ArchivedPart[], ids: ReadonlySet<string>): string {
  const spans = new Map<string, { first: ArchivedPart; last: ArchivedPart }>();
  for (const part of parts) {
    if (!ids.has(part.history)) continue;
    spans.set(part.history, { first: spans.get(part.history)?.first ?? part, last: part });
  }
  const listed = [...spans].slice(-MAX_LISTED_HISTORIES).map(([id, { first, last }]) => {
    const times = `${formatTime(first.madeAtMs)} to ${formatTime(last.madeAtMs)}`;
    return `${id} (backups at revisions ${first.revision} to ${last.revision}, ${times})`;
  });
  const omitted = spans.size - listed.length;
  return listed.join(", ") + (omitted > 0 ? `, and ${omitted} older ones` : "");
}

function formatTime(timeMs: number): string {
  const date = new Date(timeMs);
  return Number.isNaN(date.getTime()) ? `${timeMs} ms` : date.toISOString();
}
