/** Reads and writes of a key-value store, shared by the participant and the decision store. */
import {
  type KeyValue,
  type KvClient,
  KvError,
  MAX_OPERATIONS,
  MAX_REQUEST_BYTES,
  utf8,
  type WriteOutcome,
} from "@quorate/kv";
import type { Clock } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { TransactionsError, validate } from "../transactions-error.ts";

/** The methods of a `@quorate/kv` client that this package calls. */
export type TransactionKv = Pick<KvClient, "transaction" | "get" | "range" | "delete">;

/**
 * Prefix of the locks, which the store enforces. The rest is the locked key, and the value is the
 * branch's name.
 */
export const LOCKS = "transactions/locks/";
/** Prefix of the records of prepared branches. The rest is the branch's name. */
export const PREPARED = "transactions/prepared/";
/** Prefix of the decisions. */
export const DECISIONS = "transactions/decisions/";

const CLIENT = is.object("a client of @quorate/kv (did you await it?)", ["transaction", "get"]);
const CLOCK = is.clock("wallTime");

/** The rejections that a retry cannot avoid, with their explanations. */
const EXCEEDED_LIMITS: ReadonlyMap<string, string> = new Map([
  ["request-too-large", `the data exceeds the store's limit of ${MAX_REQUEST_BYTES} bytes`],
  ["key-too-large", "a key is longer than the store's engine allows"],
  [
    "too-many-operations",
    `too many keys: the store allows ${MAX_OPERATIONS} operations, and a key that is read ` +
      "takes two",
  ],
]);

export function validateStore(client: TransactionKv, clock: Clock): void {
  validate.argument("client", client, CLIENT);
  validate.argument("clock", clock, CLOCK);
}

/** Same as `client.get`, but a key that is too long is an `invalid-option` error. */
export async function getEntry(client: TransactionKv, key: string): Promise<KeyValue | undefined> {
  try {
    return await client.get(key);
  } catch (cause) {
    const limit = cause instanceof KvError && EXCEEDED_LIMITS.get(cause.code);
    if (!limit) throw cause;
    throw new TransactionsError("invalid-option", `cannot read a key: ${limit}`, { cause });
  }
}

/**
 * Returns the result of a committed write.
 *
 * @param action Completes the message "cannot ...".
 * @throws {TransactionsError} `invalid-option` if the write exceeds a limit of the store, and
 * `unavailable` for any other rejection or an unknown outcome.
 */
export function resultOf<Result>(action: string, outcome: WriteOutcome<Result>): Result {
  if (outcome.kind === "committed") return outcome.result;
  const limit = EXCEEDED_LIMITS.get(outcome.reason);
  if (limit) throw new TransactionsError("invalid-option", `cannot ${action}: ${limit}`);
  const problem =
    outcome.kind === "rejected" ? "rejected the write" : "may or may not have applied the write";
  const message = `cannot ${action}: the key-value store ${problem} (${outcome.reason})`;
  throw new TransactionsError("unavailable", message);
}

/** A prepared branch or a decision. `atMs` is the wall time at which it was written. */
type StoredRecord = Readonly<Record<string, unknown>> & { readonly atMs: number };

/** Returns `undefined` if the record is corrupt. */
export function parseRecord({ value }: KeyValue): StoredRecord | undefined {
  try {
    const record = JSON.parse(utf8(value)) as StoredRecord | null;
    return record && Number.isFinite(record.atMs) ? record : undefined;
  } catch {
    return undefined;
  }
}

/** A corrupt record counts as old, so that it is examined and reported without hiding others. */
export function ageOf(entry: KeyValue, clock: Clock): number {
  return Math.max(0, clock.wallTime() - (parseRecord(entry)?.atMs ?? 0));
}

export function corruptRecordError({ key }: KeyValue): TransactionsError {
  const record = `the record ${JSON.stringify(utf8(key))} in the key-value store`;
  return new TransactionsError("unsuitable", `${record} is corrupt; restore or delete it`);
}
