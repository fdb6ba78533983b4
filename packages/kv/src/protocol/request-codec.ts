import { ByteReader, malformed } from "../codec/byte-reader.ts";
import { ByteWriter } from "../codec/byte-writer.ts";
import { MAX_REQUEST_BYTES } from "../limits.ts";
import {
  CONSISTENCIES,
  MAX_KEEP_ALIVES,
  MAX_REQUESTS,
  type Request,
  REQUEST_KINDS,
  unsupportedVersion,
  VERSION,
} from "./protocol.ts";

/** Maximum total size of the commands in a batch. A larger command is sent alone. */
export const MAX_BATCH_BYTES = 262_144;

/** Fits the largest command or keep-alive, plus the rest of a batch. */
const MAX_MESSAGE_BYTES = MAX_REQUEST_BYTES + MAX_BATCH_BYTES + 4_096;

/** A batch of requests. */
export interface RequestMessage {
  /** Approximate maximum size of the reply message. */
  readonly maxReplyBytes: number;
  readonly requests: readonly Request[];
}

const writer = new ByteWriter(MAX_MESSAGE_BYTES, "request-too-large");

/** @throws {KvError} `request-too-large`. */
export function encodeRequests({ maxReplyBytes, requests }: RequestMessage): Uint8Array {
  return writer.message(() => {
    writer.byte(VERSION);
    writer.varint(maxReplyBytes);
    writer.varint(requests.length);
    for (const request of requests) writeRequest(request);
  });
}

function writeRequest(request: Request): void {
  writer.byte(REQUEST_KINDS.indexOf(request.kind));
  writer.varint(request.timeoutMs);
  switch (request.kind) {
    case "open-session":
      writer.varint(request.nonce);
      return;
    case "leases":
      return;
    case "propose":
      writer.varint(request.sessionId);
      writer.varint(request.sequence);
      writer.varint(request.answeredBelow);
      writer.bytes(request.command);
      return;
    case "read":
      writer.byte(CONSISTENCIES.indexOf(request.consistency));
      writer.bytes(request.command);
      return;
    case "keep-alive":
      writer.varint(request.leases.length);
      for (const lease of request.leases) writer.varint(lease);
      return;
    case "time-to-live":
      writer.varint(request.lease);
  }
}

/**
 * Decodes a request message. Commands are views of `bytes`, not copies.
 *
 * @throws {KvError} `malformed`, `unsupported-version`.
 */
export function decodeRequests(bytes: Uint8Array): RequestMessage {
  const reader = new ByteReader(bytes);
  const version = reader.byte();
  if (version !== VERSION) throw unsupportedVersion(version);
  const maxReplyBytes = reader.varint();
  const count = reader.count();
  if (count === 0 || count > MAX_REQUESTS) {
    throw malformed(`a message must have 1 to ${MAX_REQUESTS} requests, not ${count}`);
  }
  const requests: Request[] = [];
  while (requests.length < count) requests.push(readRequest(reader));
  reader.end();
  return { maxReplyBytes, requests };
}

function readRequest(reader: ByteReader): Request {
  const kind = reader.oneOf(REQUEST_KINDS);
  const timeoutMs = reader.varint();
  switch (kind) {
    case "open-session":
      return { kind, timeoutMs, nonce: reader.varint() };
    case "leases":
      return { kind, timeoutMs };
    case "time-to-live":
      return { kind, timeoutMs, lease: reader.varint() };
    case "keep-alive": {
      const count = reader.count();
      if (count > MAX_KEEP_ALIVES) throw malformed(`more than ${MAX_KEEP_ALIVES} leases`);
      return { kind, timeoutMs, leases: Array.from({ length: count }, () => reader.varint()) };
    }
    case "propose": {
      const sessionId = reader.varint();
      const sequence = reader.varint();
      const answeredBelow = reader.varint();
      return { kind, timeoutMs, sessionId, sequence, answeredBelow, command: reader.bytes() };
    }
    case "read": {
      const consistency = reader.oneOf(CONSISTENCIES);
      return { kind, timeoutMs, consistency, command: reader.bytes() };
    }
  }
}
