import { FULL_RESULT_BYTES } from "../codec/batch.ts";
import { ByteReader } from "../codec/byte-reader.ts";
import { ByteWriter } from "../codec/byte-writer.ts";
import { COMMAND_ERROR_CODES } from "../kv-error.ts";
import { MAX_RESULT_BYTES } from "../limits.ts";
import type { Lease } from "../lease/lease-table.ts";
import {
  type Reply,
  REPLY_KINDS,
  DEFERRED,
  type RenewalResult,
  MAX_REPLY_BYTES,
  REJECTION_REASONS,
  type TimeToLive,
  UNKNOWN_REASONS,
  unsupportedVersion,
  VERSION,
} from "./protocol.ts";
import { readIdentity, type StoreIdentity, writeIdentity } from "./store-identity.ts";

/** A decoded reply message. */
export interface ReplyMessage {
  /** Set if the node confirmed with a quorum that it belongs to the current store. */
  readonly store: StoreIdentity | undefined;
  readonly replies: Reply[];
}

/** Fits the largest result plus the results of its batch and the replies that precede it. */
const MAX_MESSAGE_BYTES = MAX_RESULT_BYTES + FULL_RESULT_BYTES + MAX_REPLY_BYTES + 4_096;

const writer = new ByteWriter(MAX_MESSAGE_BYTES, "result-too-large");

/**
 * Encodes the replies to one request message, in request order. A reply that would start after
 * `maxBytes` is replaced by `deferred`, except the first.
 *
 * @throws {KvError} `result-too-large`.
 */
export function encodeReplies(
  replies: readonly Reply[],
  maxBytes: number,
  store?: StoreIdentity,
): Uint8Array {
  return writer.message(() => {
    writer.byte(VERSION);
    writer.varint(replies.length);
    for (let at = 0; at < replies.length; at++) {
      const isDeferred = at > 0 && writer.length > maxBytes;
      writeReply(isDeferred ? DEFERRED : replies[at]!);
    }
    writer.byte(store ? 1 : 0);
    if (store) writeIdentity(writer, store);
  });
}

function writeReply(reply: Reply): void {
  writer.byte(REPLY_KINDS.indexOf(reply.kind));
  switch (reply.kind) {
    case "committed":
    case "value":
      writer.varint(reply.index);
      writer.bytes(reply.result);
      return;
    case "rejected":
      writer.byte(REJECTION_REASONS.indexOf(reply.reason));
      writer.bytes(reply.leader ?? "");
      return;
    case "unknown":
      writer.byte(UNKNOWN_REASONS.indexOf(reply.reason));
      return;
    case "session":
      writer.varint(reply.sessionId);
      return;
    case "unreadable":
      writer.bytes(reply.leader ?? "");
      return;
    case "refused":
      writer.byte(COMMAND_ERROR_CODES.indexOf(reply.code));
      return;
    case "kept":
      writer.varint(reply.renewals.length);
      for (const renewal of reply.renewals) writer.varint(encodeRenewal(renewal));
      return;
    case "time-to-live":
      return writeTimeToLive(reply.lease);
    case "leases":
      writer.varint(reply.leases.length);
      for (const { id, ttlSeconds } of reply.leases) {
        writer.varint(id);
        writer.varint(ttlSeconds);
      }
      return;
    case "deferred":
  }
}

function writeTimeToLive({ id, ttlSeconds, remainingMs, keys }: TimeToLive): void {
  for (const number of [id, ttlSeconds, Math.ceil(remainingMs), keys.length]) writer.varint(number);
  for (const key of keys) writer.bytes(key);
}

/**
 * Decodes a reply message. Results are views of `bytes`, not copies.
 *
 * @throws {KvError} `malformed`, `unsupported-version`.
 */
export function decodeReplies(bytes: Uint8Array): ReplyMessage {
  const reader = new ByteReader(bytes);
  const version = reader.byte();
  if (version !== VERSION) throw unsupportedVersion(version);
  const replies = readMany(reader, () => readReply(reader));
  const store = reader.oneOf([false, true]) ? readIdentity(reader) : undefined;
  reader.end();
  return { store, replies };
}

function readReply(reader: ByteReader): Reply {
  const kind = reader.oneOf(REPLY_KINDS);
  switch (kind) {
    case "committed":
    case "value":
      return { kind, index: reader.varint(), result: reader.bytes() };
    case "rejected": {
      const reason = reader.oneOf(REJECTION_REASONS);
      return { kind, reason, leader: readLeader(reader) };
    }
    case "unknown":
      return { kind, reason: reader.oneOf(UNKNOWN_REASONS) };
    case "session":
      return { kind, sessionId: reader.varint() };
    case "unreadable":
      return { kind, leader: readLeader(reader) };
    case "refused":
      return { kind, code: reader.oneOf(COMMAND_ERROR_CODES) };
    case "kept":
      return { kind, renewals: readMany(reader, () => decodeRenewal(reader.varint())) };
    case "time-to-live": {
      const id = reader.varint();
      const ttlSeconds = reader.varint();
      const remainingMs = reader.varint();
      const keys = readMany(reader, () => reader.copiedBytes());
      return { kind, lease: { id, ttlSeconds, remainingMs, keys } };
    }
    case "leases": {
      const read = (): Lease => ({ id: reader.varint(), ttlSeconds: reader.varint() });
      return { kind, leases: readMany(reader, read) };
    }
    case "deferred":
      return DEFERRED;
  }
}

function readMany<T>(reader: ByteReader, read: () => T): T[] {
  const items: T[] = [];
  for (let left = reader.count(); left > 0; left--) items.push(read());
  return items;
}

// A TTL is at least 1 s and is encoded plus one, which leaves 0 and 1 for the two failures.
function encodeRenewal(renewal: RenewalResult): number {
  if (renewal === "not-found") return 0;
  return renewal === "expired" ? 1 : renewal + 1;
}

function decodeRenewal(number: number): RenewalResult {
  if (number === 0) return "not-found";
  return number === 1 ? "expired" : number - 1;
}

function readLeader(reader: ByteReader): string | undefined {
  const leader = reader.utf8();
  return leader === "" ? undefined : leader;
}
