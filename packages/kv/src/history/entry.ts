import type { ByteString } from "../byte-string.ts";
import type { KeyValue } from "../operation-result.ts";

/**
 * One version of a key: the result of a put, or a tombstone (`version` 0) left by a delete. Entries
 * are immutable, because the history and snapshots share them.
 */
export type Entry = KeyValue<ByteString>;

export function isTombstone(entry: Entry): boolean {
  return entry.version === 0;
}

/** Returns the tombstone for a delete at `revision`. */
export function tombstone(key: ByteString, revision: number): Entry {
  return { key, value: "", createRevision: 0, modRevision: revision, version: 0, lease: 0 };
}
