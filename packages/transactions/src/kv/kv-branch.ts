/**
 * Optimistic concurrency control. A branch reads from the store and buffers its writes. To prepare,
 * one transaction of the store verifies the reads, takes the locks and stores the writes.
 *
 * A key that is only read gets a shared lock, which prevents write skew across stores. It is the
 * ordinary lock of a placeholder key, `KEY\0\0\0BRANCH`, which the branch records as deleted. So
 * finishing needs no special case, and a release without shared locks removes them too.
 */
import { isUtf8 } from "node:buffer";
import {
  type Compare,
  createRevision,
  type Delete,
  modRevision,
  put,
  type Put,
  remove,
  utf8,
} from "@quorate/kv";
import type { Clock } from "@quorate/runtime";
import { describeValue } from "@quorate/runtime/options/internal";
import type { Branch } from "../participant.ts";
import { TransactionsError } from "../transactions-error.ts";
import { getEntry, LOCKS, PREPARED, resultOf, type TransactionKv } from "./kv-access.ts";

/** A key's new value. Bytes are used only if they are not UTF-8. `null` deletes the key. */
export type Value = string | Uint8Array | null;
export type Write = readonly [key: string, value: Value];

/**
 * A key's shared locks sort after `key + SHARED_LOCKS_START` and before `key + SHARED_LOCKS_END`.
 */
const SHARED_LOCKS_START = "\0\0\0";
const SHARED_LOCKS_END = "\0\0\u0001";
/** Maximum number of keys that a conflict's error message lists. */
const MAX_NAMED_KEYS = 5;

export function operationOf([key, value]: Write): Put | Delete {
  return value === null ? remove(key) : put(key, value);
}

export class KvBranch implements Branch {
  readonly client: TransactionKv;
  readonly #name: string;
  readonly #clock: Clock;
  /** The revision at which each key was read. It is 0 for a key that did not exist. */
  readonly #reads = new Map<string, number>();
  readonly #writes = new Map<string, Value>();

  constructor(client: TransactionKv, name: string, clock: Clock) {
    this.client = client;
    this.#name = name;
    this.#clock = clock;
  }

  async get(key: string): Promise<string | undefined> {
    const own = this.#writes.get(key);
    if (own instanceof Uint8Array) throw binaryValueError(key, "transactions read strings");
    if (own !== undefined) return own ?? undefined;
    const found = await getEntry(this.client, key);
    const revision = found?.modRevision ?? 0;
    if ((this.#reads.get(key) ?? revision) !== revision) throw conflictError([key]);
    this.#reads.set(key, revision);
    if (found && !isUtf8(found.value)) throw binaryValueError(key, "transactions read strings");
    return found && utf8(found.value);
  }

  write(key: string, value: Value): void {
    this.#writes.set(key, value);
  }

  async prepare(): Promise<void> {
    const writes = new Map(this.#writes);
    for (const [key, value] of writes) {
      if (value instanceof Uint8Array) throw binaryValueError(key, "encode it, such as in base64");
    }
    for (const key of this.#readOnlyKeys()) writes.set(key + SHARED_LOCKS_START + this.#name, null);
    const record = { atMs: this.#clock.wallTime(), writes: Object.fromEntries(writes) };
    const locks = [...writes.keys()].map((key) => put(LOCKS + key, this.#name));
    const operations = [...locks, put(PREPARED + this.#name, JSON.stringify(record))];
    if (!(await this.#writeIfValid("prepare", [], operations))) throw this.conflict();
  }

  /** Nothing is in the store before `prepare`. */
  async rollback(): Promise<void> {}

  /**
   * Commits without preparing, atomically with `operations`.
   *
   * @returns False, with nothing written, if one of `compares` fails or there is a conflict.
   */
  commitWith(compares: readonly Compare[], operations: readonly Put[]): Promise<boolean> {
    const writes = [...this.#writes].map(operationOf);
    return this.#writeIfValid("commit", compares, [...writes, ...operations]);
  }

  /** Returns the error that reports a failed validation of this branch. */
  conflict(): TransactionsError {
    return conflictError([...this.#writes.keys(), ...this.#readOnlyKeys()]);
  }

  #readOnlyKeys(): readonly string[] {
    return [...this.#reads.keys()].filter((key) => !this.#writes.has(key));
  }

  /** A write conflicts with any lock on its key, and a read only with an exclusive one. */
  async #writeIfValid(
    action: string,
    compares: readonly Compare[],
    success: readonly (Put | Delete)[],
  ): Promise<boolean> {
    const allLocks = [...this.#writes.keys()].map((key) => ({
      key: LOCKS + key,
      rangeEnd: LOCKS + key + SHARED_LOCKS_END,
    }));
    const exclusiveLocks = this.#readOnlyKeys().map((key) => LOCKS + key);
    const outcome = await this.client.transaction({
      compares: [
        ...compares,
        ...[...allLocks, ...exclusiveLocks].map((locks) => createRevision(locks, "=", 0)),
        ...[...this.#reads].map(([key, revision]) => modRevision(key, "=", revision)),
      ],
      success,
      failure: [],
    });
    return resultOf(action, outcome).succeeded;
  }
}

function binaryValueError(key: string, advice: string): TransactionsError {
  const message = `the value of ${describeValue(key)} is not UTF-8; ${advice}`;
  return new TransactionsError("invalid-option", message);
}

function conflictError(keys: readonly string[]): TransactionsError {
  const named = keys.slice(0, MAX_NAMED_KEYS).map(describeValue);
  if (keys.length > MAX_NAMED_KEYS) named.push("another key");
  const problem = `another client has changed or locked ${named.join(" or ")}`;
  return new TransactionsError("conflict", `${problem}; run the transaction again, or set retries`);
}
