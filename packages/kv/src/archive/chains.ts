import { KvError } from "../kv-error.ts";
import { type ArchivedPart, isFull, LEGACY_HISTORY, type Position } from "./archived-part.ts";

/** The fixed cost of restoring one more object, expressed in bytes. */
const OBJECT_BYTES = 65_536;

/** A restorable part, its predecessor in the cheapest chain, and the total cost of that chain. */
interface Link {
  readonly part: ArchivedPart;
  readonly previous: Link | undefined;
  readonly cost: number;
}

/**
 * Determines from their names which parts can be restored, and the cheapest chain that leads to
 * each. A chain is a full part followed by consecutive parts of the same history.
 *
 * A part is one backup object: a full copy of the store, or the changes of a range of revisions. A
 * history is a series of backups that are known to continue each other, and a restore starts a new
 * one. A part continues another if it starts at the next revision and its `after` equals the
 * other's `mark`, a hash of the writes of its last revision.
 */
export class Chains {
  readonly #parts: readonly ArchivedPart[];
  readonly #links = new Map<ArchivedPart, Link>();
  /** For each `endOf` key, the newest full part that ends there, or else the cheapest link. */
  readonly #ends = new Map<string, Link>();
  /** For each history, the sorted last revisions of its parts. Built on demand. */
  #revisions: Map<string, number[]> | undefined;

  /** @param parts In creation order. */
  constructor(parts: readonly ArchivedPart[]) {
    this.#parts = parts;
    for (const part of parts.toSorted((a, b) => a.revision - b.revision)) {
      const previous = isFull(part) ? undefined : this.#ends.get(startOf(part));
      if (!isFull(part) && !previous) continue;
      const link = { part, previous, cost: part.bytes + OBJECT_BYTES + (previous?.cost ?? 0) };
      this.#links.set(part, link);
      const end = endOf(part);
      const other = this.#ends.get(end);
      // Prefer the newest full part even if it costs more. Names do not show damage, and it may
      // have been made to replace a chain with a truncated part.
      const isBetter = !other || isFull(part) || (!isFull(other.part) && link.cost < other.cost);
      if (isBetter) this.#ends.set(end, link);
    }
  }

  /** Whether a complete chain leads to `part`. */
  has(part: ArchivedPart): boolean {
    return this.#links.has(part);
  }

  /** Returns the part before `part` in its cheapest chain. */
  previous(part: ArchivedPart): ArchivedPart | undefined {
    return this.#links.get(part)?.previous?.part;
  }

  /**
   * Returns the last part of the cheapest chain for a revision of `part`, or undefined if there is
   * no chain. For the part's last revision, this may be another part that ends in the same state.
   */
  lastFor(part: ArchivedPart, revision: number): ArchivedPart | undefined {
    return (revision === part.revision ? this.#ends.get(endOf(part)) : this.#links.get(part))?.part;
  }

  /** Returns the cheapest chain for a revision of `part`, or an empty array if there is none. */
  to(part: ArchivedPart, revision: number): readonly ArchivedPart[] {
    const chain: ArchivedPart[] = [];
    for (let at = this.lastFor(part, revision); at; at = this.previous(at)) chain.push(at);
    return chain.toReversed();
  }

  /**
   * Returns, for each position, the newest restorable part that contains it. Otherwise it returns
   * the oldest full part after the position, whose header tells whether it reaches back that far.
   *
   * Parts without a history ID all share the legacy history, and may come from unrelated stores.
   * Among them, the newest is returned even if its chain is broken, because an older one may hold
   * the data of another store.
   */
  covering(positions: readonly Position[]): readonly (ArchivedPart | undefined)[] {
    const revisions = revisionsByHistory(positions);
    const claims = new Map([...revisions].map(([id, sorted]) => [id, new RevisionClaims(sorted)]));
    for (const part of this.#parts.toReversed()) {
      if (!this.has(part) && part.history !== LEGACY_HISTORY) continue;
      claims.get(part.history)?.claim(isFull(part) ? part.revision : part.fromRevision, part);
    }
    for (const part of this.#parts.filter(isFull)) claims.get(part.history)?.claim(0, part);
    return positions.map(({ history, revision }) => claims.get(history)?.partAt(revision));
  }

  /** Creates the error for a part whose predecessor is missing. */
  gapBefore(part: ArchivedPart): KvError {
    this.#revisions ??= revisionsByHistory(this.#parts);
    const ends = this.#revisions.get(part.history) ?? [];
    const last = part.fromRevision - 1;
    const first = (ends[firstAtLeast(ends, last) - 1] ?? -1) + 1;
    return new KvError("wrong-part", `an earlier part is missing: revisions ${first} to ${last}`);
  }

  /** Creates the error for a part without a chain, which may be broken several parts earlier. */
  brokenChain(part: ArchivedPart): KvError {
    const byEnd = new Map(this.#parts.map((each) => [endOf(each), each]));
    let first = part;
    for (;;) {
      const previous = byEnd.get(startOf(first));
      if (!previous || previous.revision >= first.revision) return this.gapBefore(first);
      first = previous;
    }
  }
}

/** A key for the state at which a part ends. */
export function endOf({ history, revision, mark }: ArchivedPart): string {
  return `${history} ${revision} ${mark}`;
}

/** The `endOf` key that a part's predecessor must have. */
export function startOf({ history, fromRevision, after }: ArchivedPart): string {
  return `${history} ${fromRevision - 1} ${after}`;
}

/** Assigns each of a set of revisions to the first part that claims it, in nearly linear time. */
class RevisionClaims {
  readonly #revisions: readonly number[];
  readonly #parts: (ArchivedPart | undefined)[];
  /** For each index, a later index before which all are claimed, or the index itself if it is not. */
  readonly #next: number[];

  /** @param revisions Sorted. */
  constructor(revisions: readonly number[]) {
    this.#revisions = revisions;
    this.#parts = revisions.map(() => undefined);
    this.#next = revisions.map((_, index) => index);
  }

  /** Assigns to `part` each revision from `first` to `part.revision` that has no part yet. */
  claim(first: number, part: ArchivedPart): void {
    let at = this.#unclaimedFrom(firstAtLeast(this.#revisions, first));
    for (; (this.#revisions[at] ?? Infinity) <= part.revision; at = this.#unclaimedFrom(at)) {
      this.#parts[at] = part;
      this.#next[at] = at + 1;
    }
  }

  partAt(revision: number): ArchivedPart | undefined {
    return this.#parts[firstAtLeast(this.#revisions, revision)];
  }

  /** The find operation of a disjoint-set forest, with path halving. */
  #unclaimedFrom(index: number): number {
    for (let at = index; ;) {
      const next = this.#next[at] ?? at;
      if (next === at) return at;
      at = this.#next[at] = this.#next[next] ?? next;
    }
  }
}

function revisionsByHistory(positions: readonly Position[]): Map<string, number[]> {
  const byHistory = new Map<string, number[]>();
  for (const { history, revision } of positions) {
    byHistory.getOrInsert(history, []).push(revision);
  }
  for (const revisions of byHistory.values()) revisions.sort((a, b) => a - b);
  return byHistory;
}

/** Returns the index of the first number that is at least `value`, or the array's length. */
function firstAtLeast(sorted: readonly number[], value: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? Infinity) < value) low = middle + 1;
    else high = middle;
  }
  return low;
}
