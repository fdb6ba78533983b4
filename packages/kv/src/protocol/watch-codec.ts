import { type ByteReader, malformed, versionedReader } from "../codec/byte-reader.ts";
import { ByteWriter } from "../codec/byte-writer.ts";
import { CODEC_VERSION } from "../codec/wire-numbers.ts";
import { COMMAND_ERROR_CODES } from "../kv-error.ts";
import { MAX_FRAME_BYTES } from "./frames.ts";
import { readIdentity, writeIdentity } from "./store-identity.ts";
import { CALL_KINDS, UPDATE_KINDS, type WatchCall, type WatchUpdate } from "./watch-protocol.ts";

const FLAGS = { prevKv: 1, noPuts: 2, noDeletes: 4, wantsIdentity: 8, bulk: 16 } as const;

const writer = new ByteWriter(MAX_FRAME_BYTES, "request-too-large");

/** @throws {KvError} `request-too-large`. */
export function encodeCall(call: WatchCall): Uint8Array {
  return writer.message(() => {
    writer.byte(CODEC_VERSION);
    writer.byte(CALL_KINDS.indexOf(call.kind));
    if (call.kind === "progress") return writer.varint(call.timeoutMs);
    writer.varint(call.watchId);
    if (call.kind === "cancel") return;
    const { key, rangeEnd, startRevision, prevKv, noPuts, noDeletes, bulk } = call.request;
    writer.byte(
      (prevKv ? FLAGS.prevKv : 0) |
        (noPuts ? FLAGS.noPuts : 0) |
        (noDeletes ? FLAGS.noDeletes : 0) |
        (bulk ? FLAGS.bulk : 0) |
        (call.wantsIdentity ? FLAGS.wantsIdentity : 0),
    );
    writer.varint(startRevision);
    writer.bytes(key);
    writer.bytes(rangeEnd);
  });
}

/** @throws {KvError} `malformed`, `unsupported-version`. */
export function decodeCall(bytes: Uint8Array): WatchCall {
  const reader = versionedReader(bytes);
  const kind = reader.oneOf(CALL_KINDS);
  const call = kind === "watch" ? readWatch(reader) : readOther(kind, reader);
  reader.end();
  return call;
}

/** Encodes an update without its events. Those are encoded once and shared between streams. */
export function encodeUpdate(update: WatchUpdate): Uint8Array {
  return writer.message(() => {
    writer.byte(CODEC_VERSION);
    writer.byte(UPDATE_KINDS.indexOf(update.kind));
    switch (update.kind) {
      case "events":
        writeIds(update.watchIds);
        writer.byte(update.isFragment ? 1 : 0);
        return;
      case "progress":
        writeIds(update.watchIds);
        writer.varint(update.revision);
        return;
      case "compacted":
        writer.varint(update.watchId);
        writer.varint(update.compactRevision);
        return;
      case "refused":
        writer.varint(update.watchId);
        // 0 means `overloaded`, which is not a command error code.
        writer.byte(
          update.code === "overloaded" ? 0 : COMMAND_ERROR_CODES.indexOf(update.code) + 1,
        );
        return;
      case "store":
        return writeIdentity(writer, update.store);
      case "alive":
    }
  });
}

/**
 * Decodes an update. Its events are a view of `bytes`.
 *
 * @throws {KvError} `malformed`, `unsupported-version`.
 */
export function decodeUpdate(bytes: Uint8Array): WatchUpdate {
  const reader = versionedReader(bytes);
  const kind = reader.oneOf(UPDATE_KINDS);
  switch (kind) {
    case "events": {
      const watchIds = readIds(reader);
      const isFragment = reader.oneOf([false, true]);
      return { kind, watchIds, isFragment, events: reader.rest() };
    }
    case "progress":
      return { kind, watchIds: readIds(reader), revision: reader.varint() };
    case "compacted":
      return { kind, watchId: reader.varint(), compactRevision: reader.varint() };
    case "refused": {
      const watchId = reader.varint();
      return { kind, watchId, code: reader.oneOf(["overloaded", ...COMMAND_ERROR_CODES]) };
    }
    case "store":
      return { kind, store: readIdentity(reader) };
    case "alive":
      return { kind };
  }
}

function readWatch(reader: ByteReader): WatchCall {
  const watchId = reader.varint();
  const flags = reader.byte();
  const startRevision = reader.varint();
  if (startRevision === 0) throw malformed("a watch must have a start revision");
  const request = {
    key: reader.bytes(),
    rangeEnd: reader.bytes(),
    startRevision,
    prevKv: (flags & FLAGS.prevKv) !== 0,
    noPuts: (flags & FLAGS.noPuts) !== 0,
    noDeletes: (flags & FLAGS.noDeletes) !== 0,
    bulk: (flags & FLAGS.bulk) !== 0,
  };
  return { kind: "watch", watchId, request, wantsIdentity: (flags & FLAGS.wantsIdentity) !== 0 };
}

function readOther(kind: "cancel" | "progress", reader: ByteReader): WatchCall {
  return kind === "cancel"
    ? { kind, watchId: reader.varint() }
    : { kind, timeoutMs: reader.varint() };
}

function writeIds(ids: readonly number[]): void {
  writer.varint(ids.length);
  for (const id of ids) writer.varint(id);
}

function readIds(reader: ByteReader): number[] {
  return Array.from({ length: reader.count() }, () => reader.varint());
}
