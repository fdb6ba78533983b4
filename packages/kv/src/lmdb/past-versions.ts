import { type ByteString, inByteOrder } from "../byte-string.ts";
import { type Entry, isTombstone } from "../history/entry.ts";
import { decodeEntry, decodeLiveEntry } from "./entry-codec.ts";
import type { LmdbTable } from "./lmdb-table.ts";
import { changeKey, partsOf, pastEndOf, pastKey, pastOf, revisionOf } from "./table-key.ts";
import type { Span } from "./write-buffer.ts";

/** A seek costs about as much as stepping over this many versions of a key. */
const VERSIONS_PER_SEEK = 8;
/** After this many keys of the `past` table, a read also tries the change log. */
const MAX_INDEX_ONLY_KEYS = 1_024;

/** A key with past versions, and whether it may have been deleted after the revision of a read. */
type Candidate = readonly [key: ByteString, mayBeDeleted: boolean];

/**
 * Reads keys at an earlier revision. The cost does not depend on their number of versions. `live`
 * has the current entries, and `changes` has all versions under a change key that sorts in write
 * order. `past` indexes the superseded versions and the tombstones, by key and then by change key.
 */
export class PastVersions {
  readonly #live: LmdbTable;
  readonly #changes: LmdbTable;
  readonly #past: LmdbTable;

  constructor(live: LmdbTable, changes: LmdbTable, past: LmdbTable) {
    this.#live = live;
    this.#changes = changes;
    this.#past = past;
  }

  /** Returns the last change of `key` before `change`, other than its current version. */
  changeBefore(key: ByteString, change: ByteString): ByteString | undefined {
    const [row] = this.#past.rangeDown(pastOf(key), pastKey(key, change));
    return row && partsOf(row[0]).change;
  }

  /** Returns the version of a key at `revision`, or undefined if the key did not exist then. */
  get(revision: number, key: ByteString, current: Entry | undefined): Entry | undefined {
    if (current && current.modRevision <= revision) return current;
    const change = this.changeBefore(key, changeKey(revision + 1, 0));
    if (change === undefined) return undefined;
    const entry = decodeEntry(this.#changes.get(change)!);
    return isTombstone(entry) ? undefined : entry;
  }

  /** Iterates over a span at `revision`, by merging the current keys with the deleted ones. */
  *range(revision: number, span: Span): Generator<Entry> {
    const rows = this.#live.range(span.start, span.end)[Symbol.iterator]();
    const candidates = this.#candidates(revision, span);
    try {
      let row = rows.next();
      let candidate = candidates.next().value;
      while (!row.done || candidate) {
        let found: Entry | undefined;
        if (!row.done && (!candidate || row.value[0] <= candidate[0])) {
          const { entry } = decodeLiveEntry(...row.value);
          const isCandidate = entry.key === candidate?.[0];
          // A key that was created later existed at the revision only if it was deleted in between.
          if (isCandidate || entry.createRevision <= revision)
            found = this.get(revision, entry.key, entry);
          if (isCandidate) candidate = candidates.next().value;
          row = rows.next();
        } else {
          const [key, mayBeDeleted] = candidate!;
          if (mayBeDeleted) found = this.get(revision, key, undefined);
          candidate = candidates.next().value;
        }
        if (found) yield found;
      }
    } finally {
      // Closes LMDB's cursors.
      rows.return?.();
      candidates.return(undefined);
    }
  }

  /**
   * Yields ascending keys that include all those deleted after `revision`. The index lists them
   * among keys that were deleted earlier, and the change log among unrelated writes. Either can be
   * long, so both are read alternately until one ends.
   */
  *#candidates(revision: number, span: Span): Generator<Candidate, undefined> {
    const changes = this.#changes.range(changeKey(revision + 1, 0), undefined)[Symbol.iterator]();
    const deleted = new Set<ByteString>();
    let keys = 0;
    try {
      for (const [key, mayBeDeleted] of this.#indexedKeys(revision, span)) {
        yield [key, mayBeDeleted];
        if (++keys <= MAX_INDEX_ONLY_KEYS) continue;
        const change = changes.next();
        if (change.done) {
          for (const each of [...deleted].toSorted(inByteOrder)) if (each > key) yield [each, true];
          return;
        }
        const entry = decodeEntry(change.value[1]);
        const isBeforeEnd = span.end === undefined || entry.key < span.end;
        if (isTombstone(entry) && isBeforeEnd) deleted.add(entry.key);
      }
    } finally {
      changes.return?.();
    }
  }

  /**
   * Yields each key of the `past` table once. After `VERSIONS_PER_SEEK` versions of a key, it seeks
   * past the rest, and must then assume that one of them is a deletion after `revision`.
   */
  *#indexedKeys(revision: number, { start, end }: Span): Generator<Candidate> {
    const upTo = end === undefined ? undefined : pastOf(end);
    for (let from = pastOf(start); ;) {
      let last: Candidate | undefined;
      let versions = 0;
      for (const [row] of this.#past.range(from, upTo)) {
        const { key, change } = partsOf(row);
        if (last && last[0] !== key) {
          yield last;
          versions = 0;
        }
        const isCut = ++versions === VERSIONS_PER_SEEK;
        last = [key, isCut || revisionOf(change) > revision];
        if (isCut) break;
      }
      if (last) yield last;
      if (!last || versions < VERSIONS_PER_SEEK) return;
      from = pastEndOf(last[0]);
    }
  }
}
