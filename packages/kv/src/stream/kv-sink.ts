import { findJsonLoss } from "@quorate/runtime/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Sink } from "@quorate/stream";
import { type BytesLike, utf8 } from "../byte-string.ts";
import type { ExtendedKvClient, KvClient } from "../client/kv-client.ts";
import { KvError, validate } from "../kv-error.ts";
import type { Delete, Put, Range, Transaction } from "../operation.ts";
import type { KeyValue, OperationResult } from "../operation-result.ts";
import { withPrefix } from "../prefix.ts";
import { put, range, remove, value } from "../transaction-parts.ts";

export interface KvSinkOptions<T> {
  readonly store: Pick<KvClient, "transaction"> & Partial<Pick<ExtendedKvClient, "storeId">>;
  /**
   * The prefix that the sink owns. The first run fails if the prefix already has keys, or is
   * within another sink's. Do not add any later, because a rebuild deletes them all.
   */
  readonly prefix: string;
  /**
   * Returns a record's key, without the prefix. The last record of each key wins.
   *
   * `checkpoint` and `checkpoint/N` are reserved for the sink's progress.
   */
  readonly keyOf: (record: T) => string;
  /** Whether a record deletes its key. @default no record does */
  readonly isDeleted?: (record: T) => boolean;
  /** @default JSON. The run fails for a record whose data JSON would lose, as of a `Set`. */
  readonly encode?: (record: T) => BytesLike;
  /**
   * The run's checkpoint store. If it has no checkpoint to resume from, the output of an earlier
   * run is deleted.
   */
  readonly checkpoints: { latest(): Promise<unknown> };
  /**
   * Returns the key ranges to delete when these records are written, without the prefix. `from` is
   * inclusive and `to` exclusive.
   *
   * @default none
   */
  readonly outdated?: (records: readonly T[]) => readonly (readonly [from: string, to: string])[];
}

/** The records of one checkpoint, which are stored with it until they are committed. */
interface KvTransaction<T> {
  readonly checkpointId: number;
  /** The subtask that wrote the records. */
  readonly subtask?: number;
  readonly rows: readonly T[];
  /** The last checkpoint that the subtask had written. Earlier versions did not record it. */
  readonly writtenId?: number;
  readonly storeId?: string | undefined;
}

/** Proves that a subtask has written a checkpoint to a store. Later checkpoints store it. */
type Receipt = Pick<KvTransaction<never>, "subtask" | "writtenId" | "storeId">;

/**
 * The *marker*: the key, under the prefix, that holds the ID of the last checkpoint written. Each
 * subtask has its own, and subtask N above 0 appends `/N`.
 */
const CHECKPOINT = "checkpoint";
const RESERVED_KEY = new RegExp(`^${CHECKPOINT}(/\\d+)?$`);
/** Writes per transaction, below the store's limit on operations. */
const MAX_WRITES = 100;
/** The rejections after which a transaction is split in two. */
const TOO_LARGE: ReadonlySet<string> = new Set(["request-too-large", "too-many-operations"]);
/** Pads any safe integer, so that byte order equals numeric order. */
const ID_DIGITS = 16;
const STORED_ID = new RegExp(`^\\d{${ID_DIGITS}}$`);
const REBUILD = "Delete this run's checkpoints, and it rebuilds the output from its sources";
const RULES: OptionRules<KvSinkOptions<never>> = {
  store: required(is.object("a KvClient", ["transaction"])),
  prefix: required(is.string),
  keyOf: required(is.function),
  isDeleted: is.function,
  encode: is.function,
  checkpoints: required(is.object("a checkpoint store", ["latest"])),
  outdated: is.function,
};

/**
 * Writes the records of each checkpoint to a store once the checkpoint is durable. The contents
 * never regress, and no record counts twice. The store records the last checkpoint written and
 * ignores older ones, so retries and late requests from a killed process are harmless. The run
 * fails if the store is another one, lacks a checkpoint that the run has written, or has a later
 * checkpoint than any of its own, as after a restore.
 *
 * @throws {KvError} `invalid-option`.
 */
export function kvSink<T>(options: KvSinkOptions<T>): Sink<T> {
  return jsonSink(options, (record) => (options.encode ? undefined : record));
}

/** Same as `kvSink`. `jsonOf` returns the part of a record that is stored as JSON. */
export function jsonSink<T>(options: KvSinkOptions<T>, jsonOf: (record: T) => unknown): Sink<T> {
  const { store, prefix, keyOf, checkpoints } = validate.options("kvSink", options, RULES);
  return {
    receiptOf: (transaction): Receipt => {
      const { subtask = 0, checkpointId, storeId } = transaction as KvTransaction<T>;
      return { subtask, writtenId: checkpointId, storeId };
    },
    recover: async ({ checkpointId, receipts = [] }, transactions) => {
      const stored = (await checkpoints.latest()) as { readonly id?: number } | undefined;
      // A run that resumes from a savepoint has no checkpoint yet.
      const latest = stored ?? (checkpointId === undefined ? undefined : { id: checkpointId });
      const markers = await readProgress(store, prefix);
      for (const receipt of [...receipts, ...transactions] as readonly Receipt[]) {
        requireSameStore(options, receipt);
        requireNotBehind(
          prefix,
          markerOf(prefix, receipt.subtask ?? 0, markers),
          receipt.writtenId,
        );
      }
      if (latest !== undefined) requireNotAhead(prefix, markers, latest?.id ?? Infinity);
      if (markersIn(prefix, markers).length > 0) {
        if (latest === undefined) await deleteAll(store, prefix);
      } else if (transactions.length === 0) await claim(store, prefix);
      for (const each of transactions) await commit(options, each as KvTransaction<T>, Infinity);
    },
    open: async ({ subtask }) => {
      const rows = new Map<string, T>();
      let newestId = 0;
      let writtenId = markerOf(prefix, subtask, await readProgress(store, prefix));
      const { storeId } = store;
      return {
        write: (records) => {
          for (const record of records) rows.set(unreserved(keyOf(record)), record);
        },
        prepare: (checkpointId): KvTransaction<T> | undefined => {
          newestId = checkpointId;
          if (rows.size === 0) return undefined;
          // Checked before the checkpoint is durable, because its commit must not fail forever.
          for (const [key, row] of rows)
            if (!options.isDeleted?.(row)) requireJson(key, jsonOf(row));
          const transaction = {
            checkpointId,
            subtask,
            rows: [...rows.values()],
            writtenId,
            storeId,
          };
          rows.clear();
          return transaction;
        },
        commit: async (prepared) => {
          const transaction = prepared as KvTransaction<T>;
          await commit(options, { ...transaction, writtenId }, newestId);
          writtenId = Math.max(writtenId, transaction.checkpointId);
        },
      };
    },
  };
}

/** A record under the marker's key would be overwritten, or make the sink skip later checkpoints. */
function unreserved(key: string): string {
  if ((key as unknown) instanceof Promise) {
    throw new KvError("invalid-option", "keyOf returned a promise; use asyncMap to await calls");
  }
  if (!RESERVED_KEY.test(key)) return key;
  const message = `keyOf returned "${key}", where the sink stores its progress; give the keys a prefix of their own`;
  throw new KvError("invalid-option", message);
}

function requireJson(key: string, json: unknown): void {
  // One record's `NaN`, as from 0 / 0, would fail the run again after each restart.
  const loss = findJsonLoss(json, true);
  if (loss === undefined) return;
  const message = `cannot write the key "${key}": JSON cannot represent ${loss}; convert it first`;
  throw new KvError("invalid-option", message);
}

/** Writes the first marker, which shows later runs that the keys under the prefix are a sink's. */
async function claim(store: KvSinkOptions<never>["store"], prefix: string): Promise<void> {
  await requireNotNested(store, prefix);
  const keys = withPrefix(prefix);
  const outcome = await store.transaction({
    compares: [{ ...keys, target: "version", relation: "=", operand: 0 }],
    success: [put(prefix + CHECKPOINT, idKey(0))],
    failure: [range(keys, { limit: 1, keysOnly: true })],
  });
  if (outcome.kind !== "committed") {
    throw new Error(`could not write the sink's marker: ${outcome.reason}`);
  }
  const [found] = entriesIn(outcome.result.results);
  if (!found) return;
  // A late request of an earlier run may have written the marker since it was read.
  if (markersIn(prefix, await readProgress(store, prefix)).length > 0) return;
  const message =
    `the prefix "${prefix}" has keys that no sink wrote, such as "${utf8(found.key)}"; ` +
    "give the sink a prefix of its own, or delete those keys";
  throw new KvError("invalid-option", message);
}

/** A rebuild of the outer sink would delete this one's output. */
async function requireNotNested(
  store: KvSinkOptions<never>["store"],
  prefix: string,
): Promise<void> {
  // Each marker is read separately, because a sharded store may have them in different groups.
  for (let length = 0; length < prefix.length; length++) {
    const outer = prefix.slice(0, length);
    const [marker] = markersIn(outer, await read(store, [range(outer + CHECKPOINT)]));
    if (!marker) continue;
    const message =
      `the prefix "${prefix}" is within "${outer}", which another sink ` +
      `owns; give each sink a prefix of its own, or delete "${utf8(marker.key)}" if that sink is gone`;
    throw new KvError("invalid-option", message);
  }
}

/** Deletes the output of a lost run, and resets the marker in the same transaction. */
async function deleteAll(store: KvSinkOptions<never>["store"], prefix: string): Promise<void> {
  const { key, rangeEnd } = withPrefix(prefix);
  const marker = prefix + CHECKPOINT;
  // A transaction cannot both delete and put a key.
  const success = [
    remove({ key, rangeEnd: marker }),
    put(marker, idKey(0)),
    remove({ key: `${marker}\0`, rangeEnd }),
  ];
  const outcome = await store.transaction({ compares: [], success, failure: [] });
  if (outcome.kind === "committed") return;
  throw new Error(`could not delete the output of a lost run: ${outcome.reason}`);
}

/** Reads the progress markers of all subtasks. */
function readProgress(
  store: KvSinkOptions<never>["store"],
  prefix: string,
): Promise<readonly OperationResult[]> {
  const first = prefix + CHECKPOINT;
  // ":" follows "9".
  return read(store, [range(first), range({ key: `${first}/0`, rangeEnd: `${first}/:` })]);
}

async function read(
  store: KvSinkOptions<never>["store"],
  success: readonly Range[],
): Promise<readonly OperationResult[]> {
  const outcome = await store.transaction({ compares: [], success, failure: [] });
  if (outcome.kind === "committed") return outcome.result.results;
  throw new Error(`could not read the sink's progress: ${outcome.reason}`);
}

function entriesIn(results: readonly OperationResult[]): KeyValue[] {
  return results.flatMap((result) => (result.kind === "range" ? result.kvs : []));
}

function markersIn(prefix: string, results: readonly OperationResult[]): KeyValue[] {
  return entriesIn(results).filter(
    (kv) => RESERVED_KEY.test(utf8(kv.key).slice(prefix.length)) && STORED_ID.test(utf8(kv.value)),
  );
}

function markerKey(prefix: string, subtask: number): string {
  return prefix + (subtask === 0 ? CHECKPOINT : `${CHECKPOINT}/${subtask}`);
}

/** Returns the last checkpoint that a subtask has written, or 0. */
function markerOf(prefix: string, subtask: number, results: readonly OperationResult[]): number {
  const marker = markersIn(prefix, results).find(
    ({ key }) => utf8(key) === markerKey(prefix, subtask),
  );
  return marker ? Number(utf8(marker.value)) : 0;
}

function requireSameStore(
  { store, prefix }: Pick<KvSinkOptions<never>, "store" | "prefix">,
  { storeId }: Receipt,
): void {
  if (!storeId || !store.storeId || storeId === store.storeId) return;
  const problem = `the store has the ID ${store.storeId}, but this run wrote "${prefix}" to the store ${storeId}`;
  throw new KvError("position-lost", `${problem}. ${REBUILD}`, { isStoreReplaced: true });
}

/** A store that is behind has lost records, which the run would never write again. */
function requireNotBehind(prefix: string, markerId: number, writtenId = 0): void {
  if (markerId >= writtenId) return;
  const message =
    `the store has the output of checkpoint ${markerId} under "${prefix}", but this run has ` +
    `written checkpoint ${writtenId}: the store was replaced or restored, or the keys were deleted. ${REBUILD}`;
  throw new KvError("position-lost", message);
}

/** A store that is ahead would ignore the run's records until the run's checkpoint IDs caught up. */
function requireNotAhead(prefix: string, markers: readonly OperationResult[], ownId: number): void {
  const ahead = markersIn(prefix, markers).find((kv) => Number(utf8(kv.value)) > ownId);
  if (!ahead) return;
  throw new KvError(
    "position-lost",
    `the store has the output of checkpoint ${Number(utf8(ahead.value))} under "${prefix}", but ` +
      `this run is at checkpoint ${ownId}: one of them was restored, or another run uses the ` +
      `prefix. ${REBUILD}`,
  );
}

/**
 * Writes a checkpoint in several transactions if needed. The last one marks it as complete.
 *
 * @param newestId the last checkpoint that the run has started
 */
async function commit<T>(
  options: KvSinkOptions<T>,
  { checkpointId, subtask = 0, rows, writtenId = 0 }: KvTransaction<T>,
  newestId: number,
): Promise<void> {
  const { store, prefix, keyOf, encode = JSON.stringify, outdated = () => [] } = options;
  const checkpoint = markerKey(prefix, subtask);
  const write = async (writes: readonly (Put | Delete)[]): Promise<void> => {
    const unlessBehind: Transaction = {
      kind: "transaction",
      compares: writtenId > 0 ? [value(checkpoint, ">", idKey(writtenId - 1))] : [],
      success: writes,
      failure: [],
    };
    const outcome = await store.transaction({
      // The writes are the failure branch, because a compare of a missing marker is false. If the
      // marker has reached this checkpoint, it is only read, to check that it is not ahead.
      compares: [value(checkpoint, ">", idKey(checkpointId - 1))],
      success: [range(checkpoint)],
      failure: [range(checkpoint), unlessBehind],
    });
    if (outcome.kind === "committed") {
      const { results } = outcome.result;
      requireNotBehind(prefix, markerOf(prefix, subtask, results), writtenId);
      return requireNotAhead(prefix, results, newestId);
    }
    if (!TOO_LARGE.has(outcome.reason) || writes.length === 1)
      throw new Error(
        `checkpoint ${checkpointId} was not confirmed by the store: ${outcome.reason}`,
      );
    const half = writes.length >> 1;
    await write(writes.slice(0, half));
    await write(writes.slice(half));
  };
  const old = outdated(rows);
  const changes = rows.flatMap((row): Put | Delete | [] => {
    const key = keyOf(row);
    const isOld = old.some(([from, to]) => key >= from && key < to);
    if (isOld) return [];
    return options.isDeleted?.(row) ? remove(prefix + key) : put(prefix + key, encode(row));
  });
  while (changes.length > MAX_WRITES) await write(changes.splice(0, MAX_WRITES));
  const gone = old.map(([from, to]) => remove({ key: prefix + from, rangeEnd: prefix + to }));
  await write([...changes, ...gone, put(checkpoint, idKey(checkpointId))]);
}

function idKey(checkpointId: number): string {
  return String(checkpointId).padStart(ID_DIGITS, "0");
}
