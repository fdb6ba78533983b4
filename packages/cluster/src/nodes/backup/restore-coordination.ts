import { FILES_KEY_PREFIX } from "@quorate/file-system/internal";
import {
  ALL_KEYS,
  decodeResult,
  encodeCommand,
  type ExtendedKvClient,
  type KeyValue,
  KvError,
  KvStateMachine,
  MAX_OPERATIONS,
  MAX_REQUEST_BYTES,
  put,
  type RangeResult,
  scan,
  utf8,
} from "@quorate/kv";
import { nextRevision } from "@quorate/kv/internal";
import { systemClock } from "@quorate/runtime";
import { ClusterError } from "../../cluster-error.ts";
import { RESTORE_MARKER } from "./restore-marker.ts";

/** Keys that describe the original's own nodes and processes. Files have their own section. */
const OWN_PREFIXES = [FILES_KEY_PREFIX, "keys/", "quorate/members", RESTORE_MARKER];
const BATCH_BYTES = MAX_REQUEST_BYTES / 2;
const WRITE = { timeoutMs: 60_000 };

/**
 * Copies the keys of a backup into a running coordination store, which is never empty. Leased keys
 * are skipped: registrations would point at the original's services, and locks belong to its
 * sessions. The store gets the backup's ID, which identifies the cluster to its place of backups.
 *
 * @param skipped Further key prefixes to skip.
 * @returns The number of restored keys.
 */
export async function restoreCoordination(
  coordination: ExtendedKvClient,
  parts: readonly AsyncIterable<Uint8Array>[],
  {
    revision,
    storeId,
    skipped,
  }: {
    readonly revision?: number | undefined;
    readonly storeId?: string | undefined;
    readonly skipped: readonly string[];
  },
): Promise<number> {
  const backup = new KvStateMachine();
  await backup.importFrom(parts, {
    ...(revision !== undefined && { revision }),
    ...(storeId !== undefined && { storeId }),
    keepHistory: false,
  });
  await advancePast(coordination, backup.revision);
  const prefixes = [...OWN_PREFIXES, ...skipped];
  let batch: KeyValue[] = [];
  let batchBytes = 0;
  let count = 0;
  for await (const entry of entriesOf(backup)) {
    const key = utf8(entry.key);
    if (entry.lease !== 0 || prefixes.some((prefix) => key.startsWith(prefix))) continue;
    const bytes = entry.key.length + entry.value.length;
    if (batch.length === MAX_OPERATIONS || batchBytes + bytes > BATCH_BYTES) {
      await write(coordination, batch);
      batch = [];
      batchBytes = 0;
    }
    batch.push(entry);
    batchBytes += bytes;
    count++;
  }
  await write(coordination, batch);
  if (backup.restoredId)
    requireCommitted(await coordination.adoptStoreId(backup.restoredId, WRITE));
  return count;
}

/** Fencing tokens are revisions of this store. Later ones exceed all that the original issued. */
export async function advancePast(coordination: ExtendedKvClient, revision: number): Promise<void> {
  const next = nextRevision(revision, systemClock.wallTime());
  requireCommitted(await coordination.advanceRevision(next, WRITE));
}

function entriesOf(store: KvStateMachine): AsyncIterable<KeyValue> {
  const range: ExtendedKvClient["range"] = async (keys, options) => {
    const command = encodeCommand({ kind: "range", ...keys, limit: options?.limit ?? 0 });
    const result = decodeResult(store.query(command));
    if (result.kind === "refused") throw new KvError(result.code, "the backup cannot be read");
    return result as RangeResult;
  };
  return scan({ range }, ALL_KEYS);
}

async function write(coordination: ExtendedKvClient, batch: readonly KeyValue[]): Promise<void> {
  const [first] = batch;
  if (!first) return;
  // The largest value fits into a put, but not into a transaction.
  if (batch.length === 1) {
    return requireCommitted(await coordination.put(first.key, first.value, WRITE));
  }
  const success = batch.map(({ key, value }) => put(key, value));
  requireCommitted(await coordination.transaction({ compares: [], success, failure: [] }, WRITE));
}

function requireCommitted(outcome: { readonly kind: string; readonly reason?: string }): void {
  if (outcome.kind === "committed") return;
  throw new ClusterError(
    "not-ready",
    `a write to the coordination store failed: ${outcome.reason}`,
  );
}
