import { ReplicationError } from "@quorate/replication";
import {
  ByteReader,
  ByteWriter,
  decodeMembers,
  Entries,
  entryOf,
} from "@quorate/replication/internal";
import { crc32 } from "node:zlib";
import {
  decodeHardState,
  encodeHardState,
  type HardStateRecord,
} from "../storage/hard-state-record.ts";

/*
 * The record format of the shared log: a CRC-32, the kind, the group's name, then the body. Records
 * have their own checksum because the log does not verify a record that is read by its place.
 */

const CRC_BYTES = 4;
/** Checksum, kind, a group name of up to 64 characters with its length, and an index. */
const MAX_HEADER_BYTES = CRC_BYTES + 1 + 1 + 64 + 8;
/** Writes up to this size are encoded in one buffer, which the hosts of a thread share. */
const SCRATCH_BYTES = 2 * 2 ** 20;
let scratch: Uint8Array | undefined;
const KINDS = ["hard-state", "entry", "cut", "reset", "deleting", "deleted", "run"] as const;

export type SharedRecord = { readonly group: string } & (
  | { readonly kind: "hard-state"; readonly hardState: HardStateRecord }
  /** The entries from `index` on. Earlier versions wrote one per record, with the kind `entry`. */
  | { readonly kind: "run"; readonly index: number; readonly entries: Entries }
  /** Discards the group's entries after `index`. */
  | { readonly kind: "cut"; readonly index: number }
  /** Discards all of the group's entries. Its log continues after `index`. */
  | { readonly kind: "reset"; readonly index: number }
  /** The group's earlier records are void, and its snapshot files must be removed. */
  | { readonly kind: "deleting" }
  /** The snapshot files are removed too, so the name is free. */
  | { readonly kind: "deleted" }
);

export type RunRecord = Extract<SharedRecord, { kind: "run" }>;

export function encodeRecord(record: SharedRecord): Uint8Array {
  return writeRecord(new ByteWriter(usualBytesOf(record)), record);
}

/** The results are valid until the next call, which suffices because the log copies them. */
export function encodeBriefly(records: readonly SharedRecord[]): Uint8Array[] {
  const bytes = records.reduce((sum, record) => sum + usualBytesOf(record), 0);
  const writer = new ByteWriter(
    bytes > SCRATCH_BYTES ? bytes : (scratch ??= new Uint8Array(SCRATCH_BYTES)),
  );
  return records.map((record) => writeRecord(writer, record));
}

/** A writer grows for a hard state. */
function usualBytesOf(record: SharedRecord): number {
  return MAX_HEADER_BYTES + (record.kind === "run" ? record.entries.runBytes : 0);
}

function writeRecord(writer: ByteWriter, record: SharedRecord): Uint8Array {
  const start = writer.length;
  writer.skip(CRC_BYTES).byte(KINDS.indexOf(record.kind)).name(record.group);
  if (record.kind === "hard-state") writer.raw(encodeHardState(record.hardState));
  else if ("index" in record) writer.number(record.index);
  if (record.kind === "run") record.entries.writeTo(writer);
  writer.setUint32(start, crc32(writer.since(start + CRC_BYTES)));
  return writer.since(start);
}

/**
 * Decoded entries may share the memory of `bytes`.
 *
 * @param isChecked Whether the log has already verified the bytes.
 * @throws {ReplicationError} `damaged`.
 */
export function decodeRecord(bytes: Uint8Array, isChecked = false): SharedRecord {
  const reader = new ByteReader(bytes, damaged);
  const crc =
    (reader.byte() | (reader.byte() << 8) | (reader.byte() << 16) | (reader.byte() << 24)) >>> 0;
  if (!isChecked && crc !== crc32(bytes.subarray(CRC_BYTES))) {
    throw damaged("its checksum does not match");
  }
  const kind = KINDS[reader.byte()];
  const group = reader.name();
  switch (kind) {
    case "hard-state":
      return { kind, group, hardState: decodeHardState(reader.rest()) };
    case "cut":
    case "reset":
      return { kind, group, index: reader.number() };
    case "deleting":
    case "deleted":
      return { kind, group };
    case "run":
      return {
        kind,
        group,
        index: reader.number(),
        entries: Entries.parse(reader.rest(), decodeMembers, damaged),
      };
    case "entry": {
      const index = reader.number();
      const entry = entryOf(reader.rest());
      if (entry) return { kind: "run", group, index, entries: Entries.of([entry]) };
      break;
    }
    case undefined:
  }
  throw damaged("its format is unknown to this version");
}

function damaged(reason: string): ReplicationError {
  return new ReplicationError("damaged", `a record of the shared log cannot be read: ${reason}`);
}
