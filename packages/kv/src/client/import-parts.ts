import type { CommittedOutcome } from "@quorate/replication";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { importBackup, type ImportOptions } from "../backup/import-backup.ts";
import { MemoryEngine } from "../engine/memory-engine.ts";
import type { Entry } from "../history/entry.ts";
import { KvError, validate } from "../kv-error.ts";
import { MAX_REQUEST_BYTES } from "../limits.ts";
import type { Load } from "../operation.ts";
import type { KeyValue, LoadResult } from "../operation-result.ts";
import { sizeOf } from "../store/store.ts";
import type { WriteOutcome } from "./write-outcome.ts";

/** Maximum concurrent writes. */
const MAX_CONCURRENT_WRITES = 8;
/** Maximum size of the keys and values in one write. A larger entry is written alone. */
const PIECE_BYTES = MAX_REQUEST_BYTES / 2;
/** Maximum leases in one write. */
const LEASES_PER_WRITE = 10_000;

/** More revisions than the original can have used since its backup: 11 days at 1,000 per second. */
export const SKIPPED_REVISIONS = 1_000_000_000;

/** Options for `KvClient.importFrom`. */
export interface RestoreOptions extends Pick<ImportOptions, "revision"> {
  /**
   * Revisions to skip after the backup's, so that the store reissues none that the original used
   * later. `Archive.restore` counts them from the highest revision in the archive.
   *
   * @default 1_000_000_000
   */
  readonly skipRevisions?: number;
  /** Called after each write with the bytes restored so far and the total. */
  readonly onProgress?: (bytes: number, all: number) => void;
}

const RULES: OptionRules<RestoreOptions> = {
  revision: is.integer({ min: 0 }),
  skipRevisions: is.integer({ min: 0, max: 2 ** 46 }),
  onProgress: is.function,
};
const PARTS = is.arrayOf(is.object("a backup part"));

type Piece = Omit<Load<Uint8Array>, "kind" | "revision">;

/** Restores a backup through the log, and returns the store's new revision. */
export async function importParts(
  write: (piece: Load<Uint8Array>) => Promise<WriteOutcome<LoadResult>>,
  parts: readonly AsyncIterable<Uint8Array>[],
  restoreOptions: RestoreOptions | undefined,
): Promise<number> {
  validate.argument("parts", parts, PARTS);
  const {
    onProgress,
    skipRevisions = SKIPPED_REVISIONS,
    ...options
  } = validate.options("importFrom", restoreOptions, RULES);
  // The whole backup is read and verified before anything is written.
  const backup = await importBackup(new MemoryEngine(), parts, {
    ...options,
    keepHistory: false,
  });
  const revision = backup.revision + skipRevisions + 1;
  const entries = backup.reads.range("\0", "\0");
  const total = bytesOf(entries);
  let done = 0;
  let hasWritten = false;
  const load = async (piece: Piece): Promise<void> => {
    const outcome = await write({ kind: "load", revision, ...piece });
    if (outcome.kind !== "committed")
      throw hasWritten ? markMaybeApplied(restoreError(outcome)) : restoreError(outcome);
    hasWritten = true;
    done += bytesOf(piece.kvs);
    onProgress?.(done, total);
  };
  const leases = backup.leases.all();
  for (let at = 0; at === 0 || at < leases.length; at += LEASES_PER_WRITE) {
    await load({ leases: leases.slice(at, at + LEASES_PER_WRITE), kvs: [] });
  }
  const writing = new Set<Promise<void>>();
  for (const kvs of pieces(entries)) {
    const one = load({ leases: [], kvs });
    writing.add(one);
    // A failed write stays in the set, so the next `await` below throws its error.
    one.then(
      () => writing.delete(one),
      () => {},
    );
    if (writing.size >= MAX_CONCURRENT_WRITES) await Promise.race(writing);
  }
  await Promise.all(writing);
  return revision;
}

function bytesOf(entries: readonly (Entry | KeyValue)[]): number {
  return entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
}

function* pieces(entries: readonly Entry[]): Generator<KeyValue[]> {
  let piece: KeyValue[] = [];
  let bytes = 0;
  // Leased keys come first, because their leases can expire during the restore.
  const leased = entries.filter(({ lease }) => lease !== 0);
  const others = entries.filter(({ lease }) => lease === 0);
  for (const entry of [...leased, ...others]) {
    const size = sizeOf(entry);
    if (piece.length > 0 && bytes + size > PIECE_BYTES) {
      yield piece;
      piece = [];
      bytes = 0;
    }
    const key = Buffer.from(entry.key, "latin1");
    const value = Buffer.from(entry.value, "latin1");
    piece.push({ ...entry, key, value });
    bytes += size;
  }
  if (piece.length > 0) yield piece;
}

function restoreError(outcome: Exclude<WriteOutcome<unknown>, CommittedOutcome<unknown>>): KvError {
  const startOver = "start again with an empty store";
  if (outcome.kind === "unknown" || outcome.reason === "aborted") {
    return new KvError(
      "unknown",
      `the backup may be partly restored (${outcome.reason}): ${startOver}`,
    );
  }
  const { reason } = outcome;
  const remedy = reason === "no-space" ? `${startOver} whose quotaBytes is larger` : startOver;
  const advice = reason === "not-empty" ? "the store has been written to" : remedy;
  return new KvError(reason, `the backup was not restored (${reason}): ${advice}`);
}
