import { ByteReader, ByteWriter } from "@quorate/replication/internal";
import { crc32 } from "node:zlib";
import type { AcceptorState } from "../../core/acceptor-state.ts";
import type { Ballot } from "../../core/ballot.ts";
import { readBallot, writeBallot } from "../../core/codec/ballot-codec.ts";
import type { Identity } from "../../core/identity.ts";
import { malformed } from "../../paxos-error.ts";
import { readIdentity, writeIdentity } from "../../storage/identity-record.ts";
import type { Cell } from "../core/cell.ts";
import { readOptionalCellProposal, writeOptionalCellProposal } from "../core/codec/cell-codec.ts";
import { readConfig, writeConfig } from "../core/codec/config-codec.ts";
import type { RegisterConfig } from "../core/register-config.ts";

/*
 * The records of a node's log. Each starts with its CRC-32 and its kind. The CRC is needed because
 * the log does not verify a record that is read by position.
 */

const CRC_BYTES = 4;
const KINDS = ["meta", "state", "forgotten", "reset"] as const;
const VERSION = 1;

/** The durable state of a node, apart from its keys. */
export interface RegisterMeta {
  readonly identity: Identity;
  readonly config: RegisterConfig;
  readonly forgotten: Ballot;
}

/** A decoded log record. */
export type LogRecord =
  | { readonly kind: "meta"; readonly meta: RegisterMeta }
  | { readonly kind: "state"; readonly key: string; readonly state: AcceptorState<Cell> }
  /** Removes the key's state. */
  | { readonly kind: "forgotten"; readonly key: string }
  /** Removes all keys. */
  | { readonly kind: "reset" };

/** Appends the record to `writer`. The result shares the writer's memory. */
export function encodeRecord(record: LogRecord, writer: ByteWriter = new ByteWriter()): Uint8Array {
  const start = writer.length;
  for (let at = 0; at < CRC_BYTES; at++) writer.byte(0);
  writer.byte(KINDS.indexOf(record.kind));
  switch (record.kind) {
    case "meta": {
      const { identity, config, forgotten } = record.meta;
      writeIdentity(writer.byte(VERSION), identity);
      writeConfig(writer, config);
      writeBallot(writer, forgotten);
      break;
    }
    case "state":
      writeBallot(writer.text(record.key), record.state.promised);
      writeOptionalCellProposal(writer, record.state.accepted);
      break;
    case "forgotten":
      writer.text(record.key);
      break;
    case "reset":
      break;
  }
  const bytes = writer.since(start);
  writer.setUint32(start, crcOf(bytes));
  return bytes;
}

/** Verifies the CRC and decodes a record. @throws {PaxosError} `malformed`. */
export function decodeRecord(bytes: Uint8Array): LogRecord {
  const { buffer, byteOffset, length } = bytes;
  const isShort = length < CRC_BYTES;
  if (isShort || new DataView(buffer, byteOffset).getUint32(0, true) !== crcOf(bytes)) {
    throw malformed("a record does not match its checksum");
  }
  const { kind, reader } = readKind(bytes);
  const record = readBody(kind, reader);
  reader.end();
  return record;
}

/** The kind and the key of a record, without its state. */
export type RecordHead =
  | { readonly kind: "meta" | "reset" }
  | { readonly kind: "state" | "forgotten"; readonly key: string };

/** Decodes the head of a record that the log has verified. @throws {PaxosError} `malformed`. */
export function headOfRecord(bytes: Uint8Array): RecordHead {
  const { kind, reader } = readKind(bytes);
  return kind === "meta" || kind === "reset" ? { kind } : { kind, key: reader.text() };
}

function readKind(bytes: Uint8Array): { kind: LogRecord["kind"]; reader: ByteReader } {
  const kind = KINDS[bytes[CRC_BYTES] ?? -1];
  if (kind === undefined) throw malformed("unknown record kind");
  return { kind, reader: new ByteReader(bytes.subarray(CRC_BYTES + 1), malformed) };
}

function readBody(kind: LogRecord["kind"], reader: ByteReader): LogRecord {
  if (kind === "meta") {
    const version = reader.byte();
    if (version !== VERSION) {
      throw malformed(`unsupported record version ${version}; expected ${VERSION}`);
    }
    const identity = readIdentity(reader);
    const config = readConfig(reader);
    return { kind, meta: { identity, config, forgotten: readBallot(reader) } };
  }
  if (kind === "reset") return { kind };
  const key = reader.text();
  if (kind === "forgotten") return { kind, key };
  const promised = readBallot(reader);
  return { kind, key, state: { promised, accepted: readOptionalCellProposal(reader) } };
}

function crcOf(bytes: Uint8Array): number {
  return crc32(bytes.subarray(CRC_BYTES));
}
