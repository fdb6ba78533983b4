import { setImmediate } from "node:timers/promises";
import { is } from "@quorate/runtime/options/internal";
import { ByteWriter } from "../codec/byte-writer.ts";
import { writeKeyValue } from "../codec/encode-result.ts";
import type { StoreView } from "../engine/store-engine.ts";
import type { Entry } from "../history/entry.ts";
import { KvError, validate } from "../kv-error.ts";
import type { Lease } from "../lease/lease-table.ts";
import { BLOCK, MAX_BLOCK_BYTES } from "../store/snapshot-format.ts";
import { StateHash } from "../store/state-hash.ts";
import type { Standing, Store } from "../store/store.ts";
import { block, many } from "../store/write-blocks.ts";
import { BACKUP_MAGIC, BACKUP_VERSION, VERSION_WITHOUT_ID } from "./backup-format.ts";
import { type StateHashes, stateHashesOf } from "./live-hash.ts";

/** One part of a backup, in chunks of about 128 KiB. Iterate it once, to its end. */
export interface BackupPart extends AsyncIterable<Uint8Array> {
  /** The store's ID. Undefined from a node of 0.3.0, or a `KvStateMachine` that was not restored. */
  readonly storeId?: string | undefined;
  /** Same as `ExtendedKvClient.history`. Undefined from a node of 0.3.0 or a `KvStateMachine`. */
  readonly history?: string | undefined;
  /** Whether the exporting node encrypts its files. The part itself is not encrypted. */
  readonly isStoreEncrypted?: boolean | undefined;
  /** The first revision in the part, or 0 if it contains the whole store. */
  readonly fromRevision: number;
  /** The last revision in the part. The next part starts after it. */
  readonly revision: number;
  /** The estimated size of a full part. Other parts report 0, because their size is unknown. */
  readonly aboutBytes: number;
  /** A hash of the writes of the last revision. */
  readonly mark: string;
  /**
   * The mark of the revision before `fromRevision`. If it differs from the previous part's `mark`,
   * this is another store or the store was restored. Undefined for a full part, or if that revision
   * was compacted.
   */
  readonly after: string | undefined;
  /**
   * Returns hashes of all keys before and after the part. An archive compares them to tell apart
   * stores whose last writes are equal. A custom `BackupSource` may omit it.
   *
   * @param pause Awaited between slices of the computation. By default, it yields to the event loop.
   */
  readonly stateHashes?: (pause?: () => Promise<void>) => Promise<StateHashes>;
}

/** The state of the store when the export was requested. */
interface CapturedState {
  readonly view: StoreView;
  readonly leases: readonly Lease[];
  readonly standing: Standing;
}

/**
 * Captures the store immediately, and returns its changes from `fromRevision` onward.
 *
 * @throws {KvError} `invalid-option`, `compacted`, `future-revision`.
 */
export function exportBackup(
  store: Store,
  fromRevision: number,
  storeId: string | undefined,
): BackupPart {
  validate.argument("revision", fromRevision, is.integer({ min: 0 }));
  const { revision, compactRevision } = store;
  if (fromRevision > 0 && fromRevision < compactRevision) {
    const message = `revisions before ${compactRevision} are compacted: make a full backup from revision 0`;
    throw new KvError("compacted", message, { compactRevision });
  }
  if (fromRevision > revision + 1) {
    throw new KvError(
      "future-revision",
      `cannot export from revision ${fromRevision}: the store is at revision ${revision}`,
    );
  }
  const captured = {
    view: store.engine.view(),
    leases: store.leases.all(),
    standing: { ...store.standing, storeId },
  };
  const chunks = blocks(captured, fromRevision);
  const keys = store.reads.size;
  return {
    storeId,
    fromRevision,
    revision,
    aboutBytes: fromRevision === 0 ? store.bytes : 0,
    mark: markOf(store, revision),
    after: fromRevision > compactRevision + 1 ? markOf(store, fromRevision - 1) : undefined,
    stateHashes: (pause = () => setImmediate()) =>
      stateHashesOf(store, { fromRevision, revision, keys }, pause),
    [Symbol.asyncIterator]: () => chunks,
  };
}

/** Releases a part that will not be read. The node holds its resources until then. */
export async function discard(part: BackupPart): Promise<void> {
  const chunks = part[Symbol.asyncIterator]();
  await chunks.next();
  await chunks.return?.();
}

function markOf(store: Store, revision: number): string {
  const hash = new StateHash();
  const written = store.reads
    .changes(revision, 1)
    .filter((entry) => entry.modRevision === revision);
  for (const entry of written) hash.add(entry);
  return hash.digest([revision]);
}

async function* blocks(captured: CapturedState, fromRevision: number): AsyncGenerator<Uint8Array> {
  const { view, leases, standing } = captured;
  const writer = new ByteWriter(MAX_BLOCK_BYTES, "result-too-large");
  const hash = new StateHash();
  let versions = 0;
  const writeEntry = (entry: Entry): void => {
    versions++;
    hash.add(entry);
    writeKeyValue(writer, entry);
  };
  try {
    yield block(writer, () => {
      writer.byte(BLOCK.header);
      writer.byteString(BACKUP_MAGIC);
      writer.byte(standing.storeId ? BACKUP_VERSION : VERSION_WITHOUT_ID);
      const { revision, compactRevision, sweptRevision, isFull } = standing;
      for (const number of [fromRevision, revision, compactRevision, sweptRevision]) {
        writer.varint(number);
      }
      writer.byte(isFull ? 1 : 0);
      if (standing.storeId) writer.byteString(standing.storeId);
    });
    yield* many(writer, BLOCK.leases, leases, ({ id, ttlSeconds }) => {
      writer.varint(id);
      writer.varint(ttlSeconds);
    });
    if (fromRevision === 0) yield* many(writer, BLOCK.base, view.base(), writeEntry);
    yield* many(writer, BLOCK.changes, view.changes(fromRevision), writeEntry);
    yield block(writer, () => {
      writer.byte(BLOCK.trailer);
      writer.varint(versions);
      writer.byteString(hash.digest([versions]));
    });
  } finally {
    view.release();
  }
}
