import { describeValue, is } from "@quorate/runtime/options/internal";
import { BYTES_LIKE_RULE, type BytesLike } from "../byte-string.ts";
import { KvError, validate } from "../kv-error.ts";
import { MAX_ENTRY_BYTES, MAX_OPERATIONS, MAX_REQUEST_BYTES } from "../limits.ts";
import type {
  AdvanceRevision,
  Command,
  Compare,
  Load,
  Operation,
  Put,
  Range,
} from "../operation.ts";
import { ByteWriter } from "./byte-writer.ts";
import {
  CODEC_VERSION,
  COMPARE_TARGETS,
  FLAGS,
  IDENTITY_ENTRY,
  KINDS,
  RELATIONS,
  SETTING_NAMES,
  SORT_TARGETS,
} from "./wire-numbers.ts";

const writer = new ByteWriter(MAX_REQUEST_BYTES + MAX_ENTRY_BYTES, "request-too-large");
const COMMAND_KIND_RULE = is.oneOf(...KINDS.filter((kind) => kind !== "refused"));

/**
 * Encodes a command for the log. The state machine checks the remaining rules, such as non-empty
 * keys and the number of operations.
 *
 * @throws {KvError} `request-too-large`; `invalid-option` if a field has the wrong type, or a
 * number is not an integer from 0 to 2^53 - 1.
 */
export function encodeCommand(command: Command): Uint8Array {
  return encode(command, false);
}

/** Same as `encodeCommand`, but with `skipCount` and `maxBytes`, which must never enter the log. */
export function encodeQuery(read: Operation): Uint8Array {
  return encode(read, true);
}

function encode(command: Command, isQuery: boolean): Uint8Array {
  validate.argument("command.kind", command?.kind, COMMAND_KIND_RULE);
  if (command.kind === "advance-revision" && (command.storeId || command.era)) {
    return encodeIdentityEntry(command);
  }
  const bytes = writer.message(() => {
    writer.byte(CODEC_VERSION);
    writeCommand(command, isQuery);
  });
  checkLength(bytes);
  return bytes;
}

function encodeIdentityEntry({ revision, storeId = "", era = 0 }: AdvanceRevision): Uint8Array {
  const fields = writer.message(() => {
    writer.varint(checked("revision", revision));
    writer.varint(checked("era", era));
    writer.byteString(storeId);
  });
  return Buffer.concat([IDENTITY_ENTRY, fields]);
}

const LOAD = KINDS.indexOf("load");

/** @throws {KvError} `request-too-large` if the encoded command exceeds the size limit. */
export function checkLength(command: Uint8Array): void {
  const maxBytes = MAX_REQUEST_BYTES + (command[1] === LOAD ? MAX_ENTRY_BYTES : 0);
  if (command.length <= maxBytes) return;
  throw new KvError(
    "request-too-large",
    `the request has ${command.length} bytes; the limit is ${maxBytes}`,
  );
}

/**
 * Bounds the recursion into a transaction, of which the outermost has depth 1.
 *
 * @throws {KvError} `too-many-operations`.
 */
export function checkDepth(depth: number): void {
  if (depth <= MAX_OPERATIONS + 1) return;
  const message = `transactions are nested more than ${MAX_OPERATIONS} deep`;
  throw new KvError("too-many-operations", message);
}

function writeCommand(command: Command, isQuery: boolean): void {
  switch (command.kind) {
    case "compact":
    case "advance-revision":
      writer.byte(KINDS.indexOf(command.kind));
      writer.varint(checked("revision", command.revision));
      return;
    case "grant-lease":
      writer.byte(KINDS.indexOf(command.kind));
      writer.varint(checked("lease", command.lease));
      writer.varint(checked("ttlSeconds", command.ttlSeconds));
      return;
    case "revoke-lease":
      writer.byte(KINDS.indexOf(command.kind));
      writer.varint(checked("lease", command.lease));
      return;
    case "configure":
      writer.byte(KINDS.indexOf(command.kind));
      for (const name of SETTING_NAMES) {
        const value = command[name];
        writer.byte(value === undefined ? 0 : 1);
        if (value !== undefined) writer.varint(checked(name, value));
      }
      return;
    case "disarm":
      writer.byte(KINDS.indexOf(command.kind));
      return;
    case "load":
      writer.byte(KINDS.indexOf(command.kind));
      writeLoad(command);
      return;
    case "put":
    case "delete":
    case "range":
    case "transaction":
      writeOperation(command, isQuery, 1);
  }
}

function writeLoad({ revision, leases, kvs }: Load): void {
  writer.varint(checked("revision", revision));
  writer.varint(leases.length);
  for (const { id, ttlSeconds } of leases) {
    writer.varint(checked("lease", id));
    writer.varint(checked("ttlSeconds", ttlSeconds));
  }
  writer.varint(kvs.length);
  for (const { key, value, createRevision, modRevision, version, lease } of kvs) {
    writeBytes("key", key);
    for (const number of [createRevision, modRevision, version, lease]) writer.varint(number);
    writeBytes("value", value);
  }
}

function writeOperation(operation: Operation, isQuery: boolean, depth: number): void {
  writer.byte(KINDS.indexOf(operation.kind));
  switch (operation.kind) {
    case "put":
      writePut(operation);
      return;
    case "delete":
      writer.byte(operation.prevKv ? FLAGS.prevKv : 0);
      writeKeys(operation);
      return;
    case "range":
      writeRange(operation, isQuery);
      return;
    case "transaction":
      checkDepth(depth);
      writer.varint(operation.compares.length);
      for (const compare of operation.compares) writeCompare(compare);
      for (const branch of [operation.success, operation.failure]) {
        writer.varint(branch.length);
        for (const each of branch) writeOperation(each, isQuery, depth + 1);
      }
  }
}

function writePut({ key, value, lease = 0, prevKv, ignoreValue, ignoreLease }: Put): void {
  writer.byte(
    (prevKv ? FLAGS.prevKv : 0) |
      (ignoreValue ? FLAGS.ignoreValue : 0) |
      (ignoreLease ? FLAGS.ignoreLease : 0) |
      (lease === 0 ? 0 : FLAGS.lease),
  );
  if (lease !== 0) writer.varint(checked("lease", lease));
  writeBytes("key", key);
  writeBytes("value", value);
}

function writeRange(range: Range, isQuery: boolean): void {
  const { limit = 0, sort, keysOnly = false, countOnly = false } = range;
  if (sort?.order !== undefined) validate.argument("sort.order", sort.order, SORT_ORDER_RULE);
  const revisions = REVISIONS.map((name) => checked(name, range[name] ?? 0));
  const hasRevisions = revisions.some((revision) => revision !== 0);
  const maxBytes = isQuery ? range.maxBytes : 0;
  writer.byte(
    (keysOnly ? FLAGS.keysOnly : 0) |
      (isQuery && range.skipCount ? FLAGS.skipCount : 0) |
      (maxBytes ? FLAGS.maxBytes : 0) |
      (countOnly ? FLAGS.countOnly : 0) |
      (sort?.order === "descending" ? FLAGS.descending : 0) |
      (hasRevisions ? FLAGS.revisions : 0),
  );
  writeChoice("sort.target", sort?.target ?? "key", SORT_TARGETS);
  writer.varint(checked("limit", limit));
  if (hasRevisions) for (const revision of revisions) writer.varint(revision);
  writeKeys(range);
  if (maxBytes) writer.varint(checked("maxBytes", maxBytes));
}

const SORT_ORDER_RULE = is.oneOf("ascending", "descending");
const REVISIONS = [
  "revision",
  "minModRevision",
  "maxModRevision",
  "minCreateRevision",
  "maxCreateRevision",
] as const;

function writeCompare(compare: Compare): void {
  writeChoice("target", compare.target, COMPARE_TARGETS);
  writeChoice("relation", compare.relation, RELATIONS);
  writeKeys(compare);
  if (compare.target === "value") writeBytes("operand", compare.operand);
  else writer.varint(checked(compare.target, compare.operand));
}

function writeKeys(keys: { key: BytesLike; rangeEnd?: BytesLike }): void {
  writeBytes("key", keys.key);
  writeBytes("rangeEnd", keys.rangeEnd ?? "");
}

function writeBytes(name: string, bytes: BytesLike): void {
  if (typeof bytes !== "string") validate.argument(name, bytes, BYTES_LIKE_RULE);
  writer.bytes(bytes);
}

/** Writes the index of `value` in `choices`. */
function writeChoice(name: string, value: string, choices: readonly string[]): void {
  const index = choices.indexOf(value);
  if (index < 0) validate.argument(name, value, is.oneOf(...choices));
  writer.byte(index);
}

function checked(name: string, value: number): number {
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new KvError(
    "invalid-option",
    `${name} must be an integer of at least 0, not ${describeValue(value)}`,
  );
}
