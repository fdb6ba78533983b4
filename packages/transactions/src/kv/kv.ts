import { isUtf8 } from "node:buffer";
import {
  createRevision,
  type KeyValue,
  MAX_OPERATIONS,
  remove,
  scan,
  utf8,
  value as compareValue,
  withPrefix,
} from "@quorate/kv";
import { type Clock, systemClock } from "@quorate/runtime";
import { is, type Rule } from "@quorate/runtime/options/internal";
import type { Verdict } from "../core/coordinator.ts";
import type { Participant, PreparedBranch, WithBranch } from "../participant.ts";
import { validate } from "../transactions-error.ts";
import {
  ageOf,
  corruptRecordError,
  DECISIONS,
  getEntry,
  LOCKS,
  parseRecord,
  PREPARED,
  resultOf,
  type TransactionKv,
  validateStore,
} from "./kv-access.ts";
import { KvBranch, operationOf, type Value, type Write } from "./kv-branch.ts";

/**
 * A transaction's access to a key-value store. It reads its own writes, which no other client sees
 * before the commit. A key or value with a lone surrogate, an empty key, and a write to this
 * package's own records are `invalid-option` errors.
 */
export interface KvHandle {
  /**
   * Returns the key's value, or `undefined` if the key does not exist.
   *
   * @throws {TransactionsError} `conflict` if the key has changed since this transaction read it.
   * `invalid-option` if the stored value is not UTF-8.
   * @throws {KvError} `unavailable`.
   */
  get(key: string): Promise<string | undefined>;
  /** Sets the key's value when the transaction commits. */
  put(key: string, value: string): Promise<void>;
  /** Deletes the key when the transaction commits. */
  delete(key: string): Promise<void>;
}

/**
 * Maximum number of keys that one step of `finish` handles. Each key takes two operations, its
 * write and its unlock, and the branch's record takes one.
 */
const KEYS_PER_FINISH = Math.floor((MAX_OPERATIONS - 1) / 2);
const RESERVED = [LOCKS, PREPARED, DECISIONS];
const WELL_FORMED: Rule = {
  expected: "a string without a lone surrogate, which UTF-8 cannot encode",
  accepts: (text) => (text as string).isWellFormed(),
};
const WRITABLE_KEY: Rule = {
  expected: "outside transactions/locks/, transactions/prepared/ and transactions/decisions/",
  accepts: (key) => !RESERVED.some((prefix) => (key as string).startsWith(prefix)),
};

/**
 * Creates a participant for a `@quorate/kv` store. Transactions are optimistic and serializable:
 * if a key has changed since it was read, or another transaction has locked it, the transaction is
 * rejected with a `conflict`, to which the `retries` option applies.
 *
 * While a branch is prepared, the store rejects direct writes to its keys with `conflict`.
 *
 * @throws {TransactionsError} `invalid-option`.
 */
export function kv(client: TransactionKv, clock: Clock = systemClock): Participant<KvHandle> {
  validateStore(client, clock);
  return {
    check: async () => {},
    begin: async (name) => new KvBranch(client, name, clock),
    handle: createHandle,
    finish: (name, verdict) => finish(client, name, verdict),
    inDoubt: async (prefix) => {
      const branches: PreparedBranch[] = [];
      for await (const entry of scan(client, withPrefix(PREPARED + prefix), {
        revision: "latest",
      })) {
        branches.push({ name: utf8(entry.key).slice(PREPARED.length), ageMs: ageOf(entry, clock) });
      }
      return branches;
    },
  };
}

function createHandle(use: WithBranch): KvHandle {
  // Writes are validated outside `use`, which would hide the error of a call that is not awaited.
  const write = (key: string, value: Value): Promise<void> => {
    const storedKey = storedKeyOf(key);
    validate.argument("key", storedKey, WRITABLE_KEY);
    return use(async (branch) => (branch as KvBranch).write(storedKey, value));
  };
  return {
    get: (key) => use((branch) => (branch as KvBranch).get(storedKeyOf(key))),
    put: (key, value) => write(key, storedValueOf(value)),
    delete: (key) => write(key, null),
  };
}

/** JavaScript programs may also pass a number, or the bytes of a string. */
function storedKeyOf(given: unknown): string {
  const key = Number.isFinite(given) ? String(given) : decodeIfUtf8(given);
  validate.argument("key", key, is.nonEmptyString);
  validate.argument("key", key, WELL_FORMED);
  return key as string;
}

/** JavaScript programs may also pass bytes, or `null` to delete the key. */
function storedValueOf(given: unknown): Value {
  const value = decodeIfUtf8(given);
  if (value === null) return null;
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  validate.argument("value", value, is.string);
  validate.argument("value", value, WELL_FORMED);
  return value as string;
}

function decodeIfUtf8(given: unknown): unknown {
  return given instanceof Uint8Array && isUtf8(given) ? Buffer.from(given).toString() : given;
}

/**
 * Applies or discards the writes and releases the locks. A large branch takes several steps. Each
 * is conditional on a lock or record that it deletes, so a repeated step changes nothing.
 */
async function finish(client: TransactionKv, name: string, verdict: Verdict): Promise<void> {
  const entry = await getEntry(client, PREPARED + name);
  if (!entry) return;
  const remaining = writesOf(entry, verdict);
  do {
    const writes = remaining.splice(0, KEYS_PER_FINISH);
    const locks = writes.map(([key]) => LOCKS + key);
    const isLast = remaining.length === 0;
    const outcome = await client.transaction({
      compares: [
        isLast ? createRevision(PREPARED + name, ">", 0) : compareValue(locks[0]!, "=", name),
      ],
      success: [
        ...(verdict === "commit" ? writes.map(operationOf) : []),
        ...locks.map((lock) => remove(lock)),
        ...(isLast ? [remove(PREPARED + name)] : []),
      ],
      failure: [],
    });
    resultOf(`${verdict} the branch ${name}`, outcome);
  } while (remaining.length > 0);
}

/** An abort needs only the keys, so it succeeds even if a value is corrupt. */
function writesOf(entry: KeyValue, verdict: Verdict): Write[] {
  const stored = parseRecord(entry)?.["writes"];
  if (typeof stored !== "object" || !stored || Array.isArray(stored)) {
    throw corruptRecordError(entry);
  }
  const writes: Write[] = Object.entries(stored);
  const isValid = ([, value]: Write): boolean => value === null || typeof value === "string";
  if (verdict === "commit" && !writes.every(isValid)) throw corruptRecordError(entry);
  return writes;
}
