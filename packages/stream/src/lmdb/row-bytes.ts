import { crc32 } from "node:zlib";
import type { EncodedTimer } from "../core/state/key-timers.ts";
import { decodeChunk } from "../core/state/group-chunks.ts";
import type { Key } from "../core/state/key-groups.ts";
import { type EncodedRow, encodeRows } from "../core/state/layer-encoding.ts";
import type { StateCodec } from "../core/state/layer.ts";
import type { RowName } from "./key-bytes.ts";

/**
 * A stored row starts with a header: a deletion flag (1 byte), the length of the timers (4) and a
 * CRC-32 of the rest (4). The timers follow, for the timer index, and then the row in the same
 * encoding as in a layer.
 */
const HEADER_BYTES = 9;
const DROP = 0;
const ROW = 1;
const NOTHING = new Uint8Array(0);

/** One row's entry in the timer index. */
export interface TimersOfRow {
  readonly key: Key;
  readonly timers: readonly EncodedTimer[];
}

/** @throws {StreamError} `state-failed` if the row cannot be encoded */
export function encodeRow(
  row: EncodedRow,
  codec: StateCodec,
  rows: Parameters<typeof encodeRows>[2],
): Uint8Array {
  const { key, timers = [] } = row;
  const index: TimersOfRow = { key, timers };
  const timerBytes = timers.length > 0 ? codec.encode(index) : NOTHING;
  const chunk = encodeRows([row], codec, rows);
  const bytes = new Uint8Array(HEADER_BYTES + timerBytes.length + chunk.length);
  bytes.set(timerBytes, HEADER_BYTES);
  bytes.set(chunk, HEADER_BYTES + timerBytes.length);
  const header = new DataView(bytes.buffer);
  header.setUint8(0, row.slots ? ROW : DROP);
  header.setUint32(1, timerBytes.length);
  header.setUint32(5, crc32(bytes.subarray(HEADER_BYTES)));
  return bytes;
}

export function nameOf<K extends Key>({ key, part }: EncodedRow): RowName<K> {
  return part === undefined ? (key as K) : { key: key as K, part };
}

export function isDrop(bytes: Uint8Array): boolean {
  return bytes[0] === DROP;
}

/** The inverse of `encodeRow`. Returns `undefined` if the bytes are corrupt. */
export function decodeRow(bytes: Uint8Array, codec: StateCodec): EncodedRow | undefined {
  const chunk = chunkOf(bytes);
  return chunk && decodeChunk(chunk, codec)[0];
}

/** Returns the row as a chunk of a layer, or `undefined` if the bytes are corrupt. */
export function chunkOf(bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length < HEADER_BYTES) return undefined;
  const header = headerOf(bytes);
  if (crc32(bytes.subarray(HEADER_BYTES)) !== header.getUint32(5)) return undefined;
  return bytes.subarray(HEADER_BYTES + header.getUint32(1));
}

/** Returns the encoded `TimersOfRow`, or no bytes if the row has no timers. */
export function timersOf(bytes: Uint8Array): Uint8Array {
  return bytes.subarray(HEADER_BYTES, HEADER_BYTES + headerOf(bytes).getUint32(1));
}

function headerOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, HEADER_BYTES);
}
