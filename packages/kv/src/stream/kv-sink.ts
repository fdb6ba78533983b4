import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Sink } from "@quorate/stream";
import { type BytesLike, utf8 } from "../byte-string.ts";
import type { KvClient } from "../client/kv-client.ts";
import { KvError, validate } from "../kv-error.ts";
import type { Delete, Put } from "../operation.ts";
import type { KeyValue, OperationResult } from "../operation-result.ts";
import { withPrefix } from "../prefix.ts";
import { put, range, remove, value } from "../transaction-parts.ts";

export interface KvSinkOptions<T> {
  readonly store: Pick<KvClient, "transaction">;
  /**
   * The prefix that the sink owns. The first run fails if the prefix already has keys. Do not add
   * any later, because a rebuild deletes them all.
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
  /** @default JSON */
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
}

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
 * fails if the store has a later checkpoint than any of its own, as after a restore.
 *
 * @throws {KvError} `invalid-option`.
 */
export function kvSink<T>(options: KvSinkOptions<T>): Sink<T> {
  const { store, prefix, keyOf, checkpoints } = validate.options("kvSink", options, RULES);
  return {
    recover: async (_, transactions) => {
      const latest = (await checkpoints.latest()) as { readonly id?: number } | undefined;
      const markers = await readProgress(store, prefix);
      if (latest !== undefined) requireNotAhead(prefix, markers, latest?.id ?? Infinity);
      if (markersIn(prefix, markers).length > 0) {
        if (latest === undefined) await deleteAll(store, prefix);
      } else if (transactions.length === 0) await claim(store, prefix);
      for (const each of transactions) await commit(options, each as KvTransaction<T>, Infinity);
    },
    open: ({ subtask }) => {
      const rows = new Map<string, T>();
      let newestId = 0;
      return {
        write: (records) => {
          for (const record of records) rows.set(unreserved(keyOf(record)), record);
        },
        prepare: (checkpointId): KvTransaction<T> | undefined => {
          newestId = checkpointId;
          if (rows.size === 0) return undefined;
          const transaction = { checkpointId, subtask, rows: [...rows.values()] };
          rows.clear();
          return transaction;
        },
        commit: (transaction) => commit(options, transaction as KvTransaction<T>, newestId),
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

/** Writes the first marker, which shows later runs that the keys under the prefix are a sink's. */
async function claim(store: KvSinkOptions<never>["store"], prefix: string): Promise<void> {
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
async function readProgress(
  store: KvSinkOptions<never>["store"],
  prefix: string,
): Promise<readonly OperationResult[]> {
  const first = prefix + CHECKPOINT;
  // ":" follows "9".
  const success = [range(first), range({ key: `${first}/0`, rangeEnd: `${first}/:` })];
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

/** A store that is ahead would ignore the run's records until the run's checkpoint IDs caught up. */
function requireNotAhead(prefix: string, markers: readonly OperationResult[], ownId: number): void {
  const ahead = markersIn(prefix, markers).find((kv) => Number(utf8(kv.value)) > ownId);
  if (!ahead) return;
  throw new Error(
    `the store has the output of checkpoint ${Number(utf8(ahead.value))} under "${prefix}", but ` +
      `this run is at checkpoint ${ownId}: one of them was restored, or another run uses the ` +
      "prefix. Delete this run's checkpoints, and it rebuilds the output from its sources",
  );
}

/**
 * Writes a checkpoint in several transactions if needed. The last one marks it as complete.
 *
 * @param newestId the last checkpoint that the run has started
 */
async function commit<T>(
  options: KvSinkOptions<T>,
  { checkpointId, subtask = 0, rows }: KvTransaction<T>,
  newestId: number,
): Promise<void> {
  const { store, prefix, keyOf, encode = JSON.stringify, outdated = () => [] } = options;
  const checkpoint = prefix + (subtask === 0 ? CHECKPOINT : `${CHECKPOINT}/${subtask}`);
  const write = async (writes: readonly (Put | Delete)[]): Promise<void> => {
    const outcome = await store.transaction({
      // The writes are the failure branch, because a compare of a missing marker is false. If the
      // marker has reached this checkpoint, it is only read, to check that it is not ahead.
      compares: [value(checkpoint, ">", idKey(checkpointId - 1))],
      success: [range(checkpoint)],
      failure: writes,
    });
    if (outcome.kind === "committed")
      return requireNotAhead(prefix, outcome.result.results, newestId);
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
