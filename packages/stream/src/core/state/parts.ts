import { Fingerprint } from "./fingerprint.ts";

/** Consecutive entries of a collection, which are stored together. */
export interface Part {
  /** Orders the parts of a collection. It is an integer, with room for insertions on both sides. */
  readonly rank: number;
  /** For a map, each key is followed by its value. */
  readonly entries: readonly unknown[];
  /** The hash that the entries had when they were stored. */
  readonly hash: number;
}

/** The parts of a collection after a change, and what must be written for it. */
export interface Revision {
  readonly parts: Part[];
  readonly written: Part[];
  readonly deleted: Part[];
}

export interface RevisionOptions {
  /** Number of array elements per entry: 1 for a list, and 2 for a map. */
  readonly stride: number;
  /** The estimated size at which a new part ends. */
  readonly partBytes: number;
  /** Whether an entry may have been modified in place. */
  readonly isExposed: ((entry: unknown) => boolean) | undefined;
}

/** The distance between the ranks of appended parts. */
const RANK_STEP = 1_024;

/**
 * Divides `entries` into parts, reusing each of `before` whose entries are still present, in order
 * and unmodified. Entries are compared by identity, so the caller may have changed or rebuilt the
 * collection in any way. Returns `undefined` if a new entry is cyclic.
 */
export function revise(
  before: readonly Part[],
  entries: readonly unknown[],
  options: RevisionOptions,
): Revision | undefined {
  const revision: Revision = { parts: [], written: [], deleted: [] };
  const find = finderOf(before, entries);
  // The gap is the entries and old parts since the last reused part.
  let gapEntry = 0;
  let gapPart = 0;
  let next = 0;
  for (let at = 0; at < entries.length && next < before.length;) {
    const index = find(at, next);
    const part = before[index];
    if (!part) {
      at += options.stride;
      continue;
    }
    const room = part.rank - (revision.parts.at(-1)?.rank ?? -Infinity);
    const hasRoom = room > ranksNeeded(at - gapEntry, index - gapPart);
    if (hasRoom && !isModified(part, options)) {
      if (at > gapEntry || index > gapPart) {
        const runs = cut(entries.slice(gapEntry, at), options);
        if (!runs) return undefined;
        fillGap(revision, runs, before.slice(gapPart, index), part.rank);
      }
      revision.parts.push(part);
      gapEntry = at + part.entries.length;
      gapPart = index + 1;
    }
    at += part.entries.length;
    next = index + 1;
  }
  const runs = cut(entries.slice(gapEntry), options);
  if (!runs) return undefined;
  fillGap(revision, runs, before.slice(gapPart), undefined);
  return revision;
}

/**
 * Returns how many free ranks a gap of `entries` new entries and `replaced` old parts needs. With
 * fewer, `revise` rewrites the following part too. The need grows with `replaced`, which spreads
 * the new parts out, so that insertions at one place rarely rewrite many.
 */
function ranksNeeded(entries: number, replaced: number): number {
  return entries === 0 ? 0 : entries + replaced * Math.min(replaced, RANK_STEP / 2);
}

export function hashOf(entries: readonly unknown[]): number {
  const fingerprint = new Fingerprint("size and hash");
  for (const entry of entries) fingerprint.add(entry);
  return fingerprint.hash;
}

function isModified({ entries, hash }: Part, { isExposed }: RevisionOptions): boolean {
  return isExposed !== undefined && entries.some(isExposed) && hashOf(entries) !== hash;
}

/** Returns a function that finds the index of a part, from `next` on, that starts at an entry. */
function finderOf(
  parts: readonly Part[],
  entries: readonly unknown[],
): (at: number, next: number) => number {
  let byFirstEntry: Map<unknown, number> | undefined;
  const startsAt = (index: number, at: number): boolean => {
    const own = parts[index]?.entries;
    if (!own || at + own.length > entries.length) return false;
    for (let offset = 0; offset < own.length; offset++) {
      if (!Object.is(own[offset], entries[at + offset])) return false;
    }
    return true;
  };
  return (at, next) => {
    if (startsAt(next, at)) return next;
    // `byFirstEntry` has only one of the parts that start with the same primitive, so try the
    // likeliest candidate directly.
    if (startsAt(next + 1, at)) return next + 1;
    if (!byFirstEntry) {
      byFirstEntry = new Map();
      for (let index = parts.length - 1; index > next; index--) {
        byFirstEntry.set((parts[index] as Part).entries[0], index);
      }
    }
    const index = byFirstEntry.get(entries[at]) ?? -1;
    return index > next && startsAt(index, at) ? index : -1;
  };
}

type Run = Omit<Part, "rank">;

function cut(
  entries: readonly unknown[],
  { stride, partBytes }: RevisionOptions,
): readonly Run[] | undefined {
  const runs: Run[] = [];
  for (let at = 0; at < entries.length;) {
    const from = at;
    const fingerprint = new Fingerprint("size and hash");
    do fingerprint.add(entries[at++]);
    while (at < entries.length && (at % stride !== 0 || fingerprint.bytes < partBytes));
    if (fingerprint.isTangled) return undefined;
    runs.push({ entries: entries.slice(from, at), hash: fingerprint.hash });
  }
  return runs;
}

/** Appends `runs` in place of `replaced`, with ranks below `nextRank`. */
function fillGap(
  { parts, written, deleted }: Revision,
  runs: readonly Run[],
  replaced: readonly Part[],
  nextRank: number | undefined,
): void {
  const span = RANK_STEP * (runs.length + 1);
  const low = parts.at(-1)?.rank ?? (nextRank === undefined ? 0 : nextRank - span);
  const step = Math.floor(((nextRank ?? low + span) - low) / (runs.length + 1));
  // Overwriting a part saves its deletion.
  const overwrites = runs.length <= replaced.length;
  const ranks = new Set<number>();
  for (const [at, { entries, hash }] of runs.entries()) {
    const rank = overwrites ? (replaced[at] as Part).rank : low + step * (at + 1);
    const part = { rank, entries, hash };
    parts.push(part);
    written.push(part);
    if (replaced.length > 0) ranks.add(rank);
  }
  for (const part of replaced) if (!ranks.has(part.rank)) deleted.push(part);
}
