import type { CommittedOutcome } from "@quorate/replication";
import type { Clock } from "@quorate/runtime";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { importBackup, type ImportOptions } from "../backup/import-backup.ts";
import { MemoryEngine } from "../engine/memory-engine.ts";
import type { Entry } from "../history/entry.ts";
import { KvError, validate } from "../kv-error.ts";
import { MAX_REQUEST_BYTES } from "../limits.ts";
import { nextRevision } from "../next-revision.ts";
import type { Load } from "../operation.ts";
import type { ConfigureResult, KeyValue, LoadResult } from "../operation-result.ts";
import { sizeOf } from "../store/store.ts";
import type { WriteOutcome } from "./write-outcome.ts";

/** Maximum concurrent writes. */
const MAX_CONCURRENT_WRITES = 8;
/** Maximum size of the keys and values in one write. A larger entry is written alone. */
const PIECE_BYTES = MAX_REQUEST_BYTES / 2;
/** Maximum leases in one write. */
const LEASES_PER_WRITE = 10_000;

/** Options for `KvClient.importFrom`. */
export interface RestoreOptions extends Pick<ImportOptions, "revision" | "storeId"> {
  /**
   * The least number of revisions to skip after the backup's. The store continues at a revision
   * derived from the clock if that is higher, so that it reissues none. With 0, it skips none.
   */
  readonly skipRevisions?: number;
  /** The highest revision in the archive, which the store continues above. @internal */
  readonly highestRevision?: number;
  /** Called after each write with the bytes restored so far and the total. */
  readonly onProgress?: (bytes: number, all: number) => void;
}

const RULES: OptionRules<RestoreOptions> = {
  revision: is.integer({ min: 0 }),
  skipRevisions: is.integer({ min: 0, max: 2 ** 46 }),
  storeId: is.nonEmptyString,
  highestRevision: is.integer({ min: 0 }),
  onProgress: is.function,
};
const PARTS = is.arrayOf(is.object("a backup part"));

type Piece = Omit<Load<Uint8Array>, "kind" | "revision">;

/** The store that is restored. */
export interface RestoreTarget {
  readonly clock: Clock;
  settings(): Promise<WriteOutcome<ConfigureResult>>;
  load(piece: Load<Uint8Array>): Promise<WriteOutcome<LoadResult>>;
  adoptStoreId(storeId: string): Promise<WriteOutcome<unknown>>;
}

/** Restores a backup through the log, and returns the store's new revision. */
export async function importParts(
  target: RestoreTarget,
  parts: readonly AsyncIterable<Uint8Array>[],
  restoreOptions: RestoreOptions | undefined,
): Promise<number> {
  validate.argument("parts", parts, PARTS);
  const {
    onProgress,
    skipRevisions,
    highestRevision = 0,
    ...options
  } = validate.options("importFrom", restoreOptions, RULES);
  // The whole backup is read and verified before anything is written.
  const backup = await importBackup(new MemoryEngine(), parts, {
    ...options,
    keepHistory: false,
  });
  const least = backup.revision + (skipRevisions ?? 0) + 1;
  const next = nextRevision(Math.max(backup.revision, highestRevision), target.clock.wallTime());
  const revision = skipRevisions === 0 ? least : Math.max(least, next);
  const entries = backup.reads.range("\0", "\0");
  await requireQuota(target, entries);
  const total = bytesOf(entries);
  let done = 0;
  let hasWritten = false;
  const load = async (piece: Piece): Promise<void> => {
    const outcome = await target.load({ kind: "load", revision, ...piece });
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
  // The ID comes last, so that an archive rejects the backup of a store that is partly restored.
  const adopted =
    backup.storeId === undefined ? undefined : await target.adoptStoreId(backup.storeId);
  // A cluster with a node of 0.3.0 cannot record an ID, and keeps its own.
  if (adopted && adopted.kind !== "committed" && adopted.reason !== "unsupported-version") {
    throw markMaybeApplied(restoreError(adopted));
  }
  return revision;
}

async function requireQuota(target: RestoreTarget, entries: readonly Entry[]): Promise<void> {
  const outcome = await target.settings();
  if (outcome.kind !== "committed") throw restoreError(outcome);
  const { quotaBytes } = outcome.result;
  const bytes = entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
  if (bytes <= quotaBytes) return;
  const message =
    `the backup needs ${bytes} bytes, but the store's quotaBytes is ${quotaBytes}. Nothing was ` +
    "restored: raise the quota with configure({ quotaBytes }), and restore again";
  throw new KvError("no-space", message);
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
