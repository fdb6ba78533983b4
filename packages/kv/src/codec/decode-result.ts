import { is } from "@quorate/runtime/options/internal";
import type { ByteString } from "../byte-string.ts";
import { COMMAND_ERROR_CODES, validate } from "../kv-error.ts";
import { MAX_OPERATIONS } from "../limits.ts";
import type { CommandResult, KeyValue, OperationResult } from "../operation-result.ts";
import { type ByteReader, malformed, versionedReader } from "./byte-reader.ts";
import { type Kind, KINDS } from "./wire-numbers.ts";

/**
 * Decodes the result of a command. Its keys and values are copies.
 *
 * @throws {KvError} `malformed`, `unsupported-version`.
 */
export function decodeResult(bytes: Uint8Array): CommandResult {
  validate.argument("bytes", bytes, is.bytes);
  const reader = versionedReader(bytes);
  const result = readResult(reader, reader.oneOf(KINDS));
  reader.end();
  return result;
}

function readResult(reader: ByteReader, kind: Kind): CommandResult {
  switch (kind) {
    case "refused":
      return { kind, code: reader.oneOf(COMMAND_ERROR_CODES) };
    case "compact":
    case "advance-revision":
    case "load":
      return { kind, revision: reader.varint() };
    case "grant-lease": {
      const revision = reader.varint();
      return { kind, revision, lease: reader.varint(), ttlSeconds: reader.varint() };
    }
    case "revoke-lease":
      return { kind, revision: reader.varint(), deleted: reader.varint() };
    case "configure":
      return {
        kind,
        revision: reader.varint(),
        quotaBytes: reader.varint(),
        keepRevisions: reader.varint(),
        minLeaseTtlSeconds: reader.varint(),
      };
    case "disarm":
      return { kind, revision: reader.varint(), disarmed: readBoolean(reader) };
    case "put":
    case "delete":
    case "range":
    case "transaction":
      return readOperationResult(reader, kind, 0);
  }
}

function readOperationResult(reader: ByteReader, kind: Kind, depth: number): OperationResult {
  if (depth > MAX_OPERATIONS + 1)
    throw malformed(`results are nested more than ${MAX_OPERATIONS} deep`);
  const revision = reader.varint();
  switch (kind) {
    case "put":
      return { kind, revision, prevKv: readMany(reader, readKeyValue)[0] };
    case "delete":
      return { kind, revision, deleted: reader.varint(), prevKvs: readMany(reader, readKeyValue) };
    case "range": {
      const more = readBoolean(reader);
      return { kind, revision, more, count: reader.varint(), kvs: readMany(reader, readKeyValue) };
    }
    case "transaction": {
      const succeeded = readBoolean(reader);
      const read = (): OperationResult =>
        readOperationResult(reader, reader.oneOf(KINDS), depth + 1);
      return { kind, revision, succeeded, results: readMany(reader, read) };
    }
    case "refused":
    case "compact":
    case "advance-revision":
    case "grant-lease":
    case "revoke-lease":
    case "configure":
    case "disarm":
    case "load":
      throw malformed(`${kind} cannot be part of a transaction`);
  }
}

function readMany<T>(reader: ByteReader, read: (reader: ByteReader) => T): T[] {
  const many: T[] = [];
  for (let left = reader.count(); left > 0; left--) many.push(read(reader));
  return many;
}

/** Reads a version of a key. Its key and value are copies. */
export function readKeyValue(reader: ByteReader): KeyValue {
  const key = reader.copiedBytes();
  const createRevision = reader.varint();
  const modRevision = reader.varint();
  const version = reader.varint();
  const lease = reader.varint();
  return { key, createRevision, modRevision, version, lease, value: reader.copiedBytes() };
}

/** Same as `readKeyValue`, but returns the key and value as byte strings. */
export function readEntry(reader: ByteReader): KeyValue<ByteString> {
  const key = reader.byteString();
  const createRevision = reader.varint();
  const modRevision = reader.varint();
  const version = reader.varint();
  const lease = reader.varint();
  const value = reader.byteString();
  // Same property order as in `Store`, so that all entries share one hidden class in V8.
  return { key, value, createRevision, modRevision, version, lease };
}

function readBoolean(reader: ByteReader): boolean {
  return reader.oneOf([false, true]);
}
