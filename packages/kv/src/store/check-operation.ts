import type { ByteString } from "../byte-string.ts";
import { KvError } from "../kv-error.ts";
import { MAX_OPERATIONS } from "../limits.ts";
import type { DecodedOperation, DecodedPut, DecodedTransaction } from "../operation.ts";

/**
 * Runs the checks that do not depend on the state, in etcd's order: too many operations, empty
 * keys, puts that both keep and set a value or lease, and keys that are written twice.
 *
 * @throws {KvError} `empty-key`, `too-many-operations`, `value-provided`, `lease-provided`,
 * `key-too-large`, `duplicate-key`.
 */
export function checkOperation(
  operation: DecodedOperation,
  maxKeyBytes: number,
  isQuery: boolean,
): void {
  checkShape(operation, MAX_OPERATIONS, maxKeyBytes, isQuery);
  if (operation.kind !== "transaction") return;
  for (const branch of [operation.success, operation.failure]) {
    // A single simple operation cannot conflict with itself.
    if (branch.length > 1 || branch[0]?.kind === "transaction") writtenBy(branch);
  }
}

/** `budget` is the number of operations that are still allowed at this depth. */
function checkShape(
  operation: DecodedOperation,
  budget: number,
  maxKeyBytes: number,
  isQuery: boolean,
): void {
  if (operation.kind !== "transaction") {
    // A scan resumes at its last key plus a zero byte, so a bound may be one byte longer than a
    // key. Only queries allow that: for a command in the log, old and new replicas must agree.
    const isPage = isQuery && operation.kind === "range" && operation.rangeEnd !== "";
    const maxBytes = isPage ? maxKeyBytes + 1 : maxKeyBytes;
    checkKey(operation.key, maxBytes);
    if (operation.kind !== "put" && operation.rangeEnd.length > maxBytes) {
      throw keyTooLarge(maxKeyBytes);
    }
    if (operation.kind === "put") checkPut(operation);
    return;
  }
  const { compares, success, failure } = operation;
  const longest = Math.max(compares.length, success.length, failure.length);
  if (longest > budget) {
    throw new KvError(
      "too-many-operations",
      `a transaction has more than ${MAX_OPERATIONS} operations`,
    );
  }
  for (const { key } of compares) checkKey(key, maxKeyBytes);
  for (const each of success) checkShape(each, budget - longest, maxKeyBytes, isQuery);
  for (const each of failure) checkShape(each, budget - longest, maxKeyBytes, isQuery);
}

/** @throws {KvError} `empty-key`, `key-too-large`. */
export function checkKey(key: ByteString, maxKeyBytes: number): void {
  if (key === "") throw new KvError("empty-key", "a key needs at least one byte");
  if (key.length > maxKeyBytes) throw keyTooLarge(maxKeyBytes);
}

function keyTooLarge(maxKeyBytes: number): KvError {
  return new KvError(
    "key-too-large",
    `a key exceeds the storage engine's limit of ${maxKeyBytes} bytes`,
  );
}

function checkPut({ value, lease, ignoreValue, ignoreLease }: DecodedPut): void {
  if (ignoreValue && value !== "") {
    throw new KvError("value-provided", "a put with ignoreValue must have an empty value");
  }
  if (ignoreLease && lease !== 0) {
    throw new KvError("lease-provided", "a put with ignoreLease must not specify a lease");
  }
}

interface Written {
  readonly puts: Set<ByteString>;
  readonly deletes: Deletion[];
}

interface Deletion {
  readonly key: ByteString;
  readonly rangeEnd: ByteString;
}

/**
 * Collects the keys that the operations put and delete, including both branches of nested
 * transactions, and throws on a conflict. As in etcd, these do not conflict: two deletes of one
 * key, puts in the two branches of one transaction, and an open-ended delete with anything, because
 * its end (a zero byte) sorts before all keys.
 */
function writtenBy(operations: readonly DecodedOperation[]): Written {
  const deletes = operations.filter((operation) => operation.kind === "delete") as Deletion[];
  const puts = new Set<ByteString>();
  for (const operation of operations) {
    if (operation.kind === "transaction") addNested(operation, puts, deletes);
  }
  for (const operation of operations) {
    if (operation.kind === "put") addPut(operation.key, puts, deletes);
  }
  return { puts, deletes };
}

function addNested(
  transaction: DecodedTransaction,
  puts: Set<ByteString>,
  deletes: Deletion[],
): void {
  const success = writtenBy(transaction.success);
  const failure = writtenBy(transaction.failure);
  for (const key of success.puts) addPut(key, puts, deletes);
  for (const key of failure.puts) {
    // Only one of the branches will run.
    if (!success.puts.has(key)) addPut(key, puts, deletes);
  }
  deletes.push(...success.deletes, ...failure.deletes);
}

function addPut(key: ByteString, puts: Set<ByteString>, deletes: readonly Deletion[]): void {
  const isDeleted = deletes.some((deletion) =>
    deletion.rangeEnd === ""
      ? key === deletion.key
      : key >= deletion.key && key < deletion.rangeEnd,
  );
  if (isDeleted || puts.has(key)) {
    throw new KvError("duplicate-key", "a transaction writes a key twice");
  }
  puts.add(key);
}
