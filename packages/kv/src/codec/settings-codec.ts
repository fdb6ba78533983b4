import type { StoreSettings } from "../machine-options.ts";
import type { ByteReader } from "./byte-reader.ts";
import type { ByteWriter } from "./byte-writer.ts";

/** Encodes a store's settings, for its log and its snapshots. */
export function writeSettings(writer: ByteWriter, settings: StoreSettings): void {
  writer.varint(settings.quotaBytes);
  writer.varint(settings.keepRevisions);
  writer.varint(settings.minLeaseTtlSeconds);
  writer.varint(settings.maxKeyBytes);
}

/** @param enforcesLocks Follows from the version of the entry or snapshot. */
export function readSettings(reader: ByteReader, enforcesLocks: boolean): StoreSettings {
  return {
    quotaBytes: reader.varint(),
    keepRevisions: reader.varint(),
    minLeaseTtlSeconds: reader.varint(),
    maxKeyBytes: reader.varint(),
    enforcesLocks,
  };
}
