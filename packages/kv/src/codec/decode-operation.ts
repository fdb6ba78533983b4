import type {
  DecodedCommand,
  DecodedCompare,
  DecodedOperation,
  DecodedPut,
  DecodedRange,
  DecodedTransaction,
} from "../operation.ts";
import { ByteReader, malformed, versionedReader } from "./byte-reader.ts";
import { readEntry } from "./decode-result.ts";
import { checkDepth } from "./encode-operation.ts";
import {
  COMPARE_TARGETS,
  FLAGS,
  IDENTITY_ENTRY,
  isIdentityEntry,
  type Kind,
  KINDS,
  RELATIONS,
  SORT_TARGETS,
} from "./wire-numbers.ts";

/**
 * Decodes a command.
 *
 * @throws {KvError} `malformed`, `unsupported-version`; `too-many-operations` if transactions are
 * nested too deeply to be valid.
 */
export function decodeCommand(bytes: Uint8Array): DecodedCommand {
  if (!isIdentityEntry(bytes)) return decode(bytes, false);
  const reader = new ByteReader(bytes.subarray(IDENTITY_ENTRY.length));
  const fields = { revision: reader.varint(), era: reader.varint(), storeId: reader.byteString() };
  reader.end();
  return { kind: "advance-revision", ...fields };
}

/** Same as `decodeCommand`, for a read that bypasses the log. Its ranges may have `QUERY_FLAGS`. */
export function decodeQuery(bytes: Uint8Array): DecodedCommand {
  return decode(bytes, true);
}

function decode(bytes: Uint8Array, isQuery: boolean): DecodedCommand {
  const reader = versionedReader(bytes);
  const command = readCommand(reader, reader.oneOf(KINDS), isQuery);
  reader.end();
  return command;
}

function readCommand(reader: ByteReader, kind: Kind, isQuery: boolean): DecodedCommand {
  switch (kind) {
    case "compact":
    case "advance-revision":
      return { kind, revision: reader.varint() };
    case "grant-lease":
      return { kind, lease: reader.varint(), ttlSeconds: reader.varint() };
    case "revoke-lease":
      return { kind, lease: reader.varint() };
    case "configure":
      return {
        kind,
        quotaBytes: readOptional(reader),
        keepRevisions: readOptional(reader),
        minLeaseTtlSeconds: readOptional(reader),
      };
    case "disarm":
      return { kind };
    case "load":
      return {
        kind,
        revision: reader.varint(),
        leases: readMany(reader, () => ({ id: reader.varint(), ttlSeconds: reader.varint() })),
        kvs: readMany(reader, () => readEntry(reader)),
      };
    case "refused":
    case "put":
    case "delete":
    case "range":
    case "transaction":
      return readOperation(reader, kind, 0, isQuery);
  }
}

function readOperation(
  reader: ByteReader,
  kind: Kind,
  depth: number,
  isQuery: boolean,
): DecodedOperation {
  switch (kind) {
    case "put":
      return readPut(reader);
    case "delete": {
      const prevKv = readFlags(reader, FLAGS.prevKv) !== 0;
      return { kind, key: reader.byteString(), rangeEnd: reader.byteString(), prevKv };
    }
    case "range":
      return readRange(reader, isQuery);
    case "transaction":
      return readTransaction(reader, depth + 1, isQuery);
    case "refused":
    case "compact":
    case "advance-revision":
    case "grant-lease":
    case "revoke-lease":
    case "configure":
    case "disarm":
    case "load":
      throw malformed(`${kind} is not an operation`);
  }
}

function readPut(reader: ByteReader): DecodedPut {
  const flags = readFlags(reader, PUT_FLAGS);
  const lease = (flags & FLAGS.lease) === 0 ? 0 : reader.varint();
  // Each command has exactly one encoding.
  if (lease === 0 && (flags & FLAGS.lease) !== 0)
    throw malformed("the lease flag is set, but the lease is 0");
  return {
    kind: "put",
    key: reader.byteString(),
    value: reader.byteString(),
    lease,
    prevKv: (flags & FLAGS.prevKv) !== 0,
    ignoreValue: (flags & FLAGS.ignoreValue) !== 0,
    ignoreLease: (flags & FLAGS.ignoreLease) !== 0,
  };
}

const PUT_FLAGS = FLAGS.prevKv | FLAGS.ignoreValue | FLAGS.ignoreLease | FLAGS.lease;

function readRange(reader: ByteReader, isQuery: boolean): DecodedRange {
  const flags = readFlags(reader, RANGE_FLAGS | (isQuery ? QUERY_FLAGS : 0));
  const target = reader.oneOf(SORT_TARGETS);
  const limit = reader.varint();
  const hasRevisions = (flags & FLAGS.revisions) !== 0;
  const range: DecodedRange = {
    kind: "range",
    keysOnly: (flags & FLAGS.keysOnly) !== 0,
    countOnly: (flags & FLAGS.countOnly) !== 0,
    sort: { target, order: (flags & FLAGS.descending) === 0 ? "ascending" : "descending" },
    limit,
    revision: hasRevisions ? reader.varint() : 0,
    minModRevision: hasRevisions ? reader.varint() : 0,
    maxModRevision: hasRevisions ? reader.varint() : 0,
    minCreateRevision: hasRevisions ? reader.varint() : 0,
    maxCreateRevision: hasRevisions ? reader.varint() : 0,
    key: reader.byteString(),
    rangeEnd: reader.byteString(),
  };
  if ((flags & QUERY_FLAGS) === 0) return range;
  const maxBytes = (flags & FLAGS.maxBytes) === 0 ? 0 : reader.varint();
  return { ...range, maxBytes, skipCount: (flags & FLAGS.skipCount) !== 0 };
}

const QUERY_FLAGS = FLAGS.skipCount | FLAGS.maxBytes;
const RANGE_FLAGS = FLAGS.keysOnly | FLAGS.countOnly | FLAGS.descending | FLAGS.revisions;

function readTransaction(reader: ByteReader, depth: number, isQuery: boolean): DecodedTransaction {
  // Each level of nesting counts as an operation, so this limit also bounds the recursion.
  checkDepth(depth);
  return {
    kind: "transaction",
    compares: readMany(reader, () => readCompare(reader)),
    success: readMany(reader, () => readOperation(reader, reader.oneOf(KINDS), depth, isQuery)),
    failure: readMany(reader, () => readOperation(reader, reader.oneOf(KINDS), depth, isQuery)),
  };
}

function readOptional(reader: ByteReader): number | undefined {
  return reader.oneOf([false, true]) ? reader.varint() : undefined;
}

function readMany<T>(reader: ByteReader, read: () => T): T[] {
  const many: T[] = [];
  for (let left = reader.count(); left > 0; left--) many.push(read());
  return many;
}

function readCompare(reader: ByteReader): DecodedCompare {
  const target = reader.oneOf(COMPARE_TARGETS);
  const relation = reader.oneOf(RELATIONS);
  const key = reader.byteString();
  const rangeEnd = reader.byteString();
  if (target === "value") return { target, relation, key, rangeEnd, operand: reader.byteString() };
  return { target, relation, key, rangeEnd, operand: reader.varint() };
}

function readFlags(reader: ByteReader, known: number): number {
  const flags = reader.byte();
  if ((flags & ~known) !== 0) throw malformed("unknown flag");
  return flags;
}
