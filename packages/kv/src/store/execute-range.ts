import type { ByteString } from "../byte-string.ts";
import type { Entry } from "../history/entry.ts";
import { KvError } from "../kv-error.ts";
import { MAX_ENTRY_BYTES, MAX_RESULT_BYTES } from "../limits.ts";
import type { KeyValue, RangeResult } from "../operation-result.ts";
import type { DecodedRange, SortTarget } from "../operation.ts";
import type { Store } from "./store.ts";

/**
 * Reads a range at the current or a past revision.
 *
 * @throws {KvError} `future-revision`, `compacted`.
 */
export function executeRange(store: Store, range: DecodedRange): RangeResult<ByteString> {
  checkReadable(store, range.revision, store.revision);
  const { revision } = store;
  if (range.countOnly) {
    return { kind: "range", revision, kvs: [], more: false, count: countOf(store, range) };
  }
  const maxBytes = range.maxBytes || Infinity;
  // Each key counts at least `MAX_ENTRY_BYTES` toward `maxBytes`, which bounds the number of keys.
  const limit = Math.min(range.limit || Infinity, Math.ceil(maxBytes / MAX_ENTRY_BYTES));
  // Read one key beyond the limit to find out whether there are more.
  const { found, count } = inOrder(store, range, limit + 1);
  const within = found.length > limit ? found.slice(0, limit) : found;
  const kvs = firstBytes(range.keysOnly ? within.map(withoutValue) : within, maxBytes);
  const more = found.length > kvs.length;
  const total = count ?? (more && !range.skipCount ? countOf(store, range) : undefined);
  return { kind: "range", revision, kvs, more, count: total ?? kvs.length + (more ? 1 : 0) };
}

/** Returns the entries that fit in `maxBytes`, and at least one, so that every page advances. */
function firstBytes(kvs: readonly KeyValue<ByteString>[], maxBytes: number): typeof kvs {
  if (maxBytes === Infinity) return kvs;
  let bytes = 0;
  for (const [at, { key, value }] of kvs.entries()) {
    bytes += key.length + value.length + MAX_ENTRY_BYTES;
    if (bytes > maxBytes && at > 0) return kvs.slice(0, at);
  }
  return kvs;
}

/** @throws {KvError} `future-revision`, `compacted`. */
export function checkReadable(store: Store, revision: number, current: number): void {
  if (revision === 0) return;
  if (revision > current) {
    throw new KvError(
      "future-revision",
      `revision ${revision} is after the current revision ${current}`,
    );
  }
  const { compactRevision } = store;
  if (revision < compactRevision) {
    throw new KvError(
      "compacted",
      `revision ${revision} is compacted; the earliest is ${compactRevision}`,
    );
  }
}

interface Found {
  readonly found: readonly Entry[];
  /** The number of keys in the range. Undefined if the read may have stopped early. */
  readonly count: number | undefined;
}

/** Reads the range in the requested order. Stops after `max` entries if that is key order. */
function inOrder(store: Store, range: DecodedRange, max: number): Found {
  const { target, order } = range.sort;
  const isFiltered = hasBounds(range);
  const isDown = order === "descending";
  if (target === "key" && !isFiltered && !(isDown && isPast(store, range))) {
    // More bytes than this end the page or make the result too large, whatever follows them.
    const pageBytes = Math.min(range.maxBytes || Infinity, MAX_RESULT_BYTES);
    const maxBytes = range.keysOnly ? Infinity : pageBytes;
    const found = isDown
      ? store.reads.rangeDown(range.key, range.rangeEnd, max, maxBytes)
      : readAscending(store, range, max, maxBytes);
    return { found, count: undefined };
  }
  const all = readAscending(store, range, Infinity);
  const within = isFiltered ? all.filter((entry) => isWithin(entry, range)) : all;
  if (target !== "key") within.sort(BY[`${target} ${order}`]);
  else if (isDown) within.reverse();
  return { found: within, count: all.length };
}

function readAscending(store: Store, range: DecodedRange, max: number, maxBytes?: number): Entry[] {
  const { reads } = store;
  return isPast(store, range)
    ? reads.rangeAt(range.revision, range.key, range.rangeEnd, max, maxBytes)
    : reads.range(range.key, range.rangeEnd, max, maxBytes);
}

function countOf(store: Store, range: DecodedRange): number {
  const { reads } = store;
  return isPast(store, range)
    ? reads.rangeAt(range.revision, range.key, range.rangeEnd).length
    : reads.count(range.key, range.rangeEnd);
}

function isPast(store: Store, range: DecodedRange): boolean {
  return range.revision !== 0 && range.revision < store.revision;
}

function hasBounds(range: DecodedRange): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = range;
  return minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0;
}

function isWithin({ modRevision, createRevision }: Entry, range: DecodedRange): boolean {
  return (
    (range.minModRevision === 0 || modRevision >= range.minModRevision) &&
    (range.maxModRevision === 0 || modRevision <= range.maxModRevision) &&
    (range.minCreateRevision === 0 || createRevision >= range.minCreateRevision) &&
    (range.maxCreateRevision === 0 || createRevision <= range.maxCreateRevision)
  );
}

// Array.sort is stable, so ties stay in key order.
function by(target: SortTarget, sign: 1 | -1): (a: Entry, b: Entry) => number {
  return (a, b) => (a[target] === b[target] ? 0 : a[target] < b[target] ? -sign : sign);
}

const BY = {
  "version ascending": by("version", 1),
  "version descending": by("version", -1),
  "createRevision ascending": by("createRevision", 1),
  "createRevision descending": by("createRevision", -1),
  "modRevision ascending": by("modRevision", 1),
  "modRevision descending": by("modRevision", -1),
  "value ascending": by("value", 1),
  "value descending": by("value", -1),
} as const;

function withoutValue(kv: KeyValue<ByteString>): KeyValue<ByteString> {
  const { key, createRevision, modRevision, version, lease } = kv;
  return { key, value: "", createRevision, modRevision, version, lease };
}
