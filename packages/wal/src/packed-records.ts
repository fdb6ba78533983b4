import { crc32 } from "node:zlib";
import { type CheckedRecords, padded } from "./record.ts";

/**
 * Consecutive records in one buffer, each after its length as a little-endian 32-bit integer.
 *
 * The body of a batch in a packed log has this form too, followed by zero padding to a multiple of
 * 8. Its records have no CRCs of their own: the batch header has the CRC-32 of the whole body.
 *
 * @internal
 */
export interface PackedRecords {
  readonly bytes: Uint8Array;
  readonly count: number;
}

const LENGTH_BYTES = 4;

/** Copies one record into the packed form. */
export function pack(record: Uint8Array): PackedRecords {
  const bytes = new Uint8Array(LENGTH_BYTES + record.length);
  new DataView(bytes.buffer).setUint32(0, record.length, true);
  bytes.set(record, LENGTH_BYTES);
  return { bytes, count: 1 };
}

/** Returns views of the records. */
export function unpack({ bytes, count }: PackedRecords): Uint8Array[] {
  const bounds = boundsIn(bytes, count);
  return Array.from({ length: count }, (_, at) =>
    bytes.subarray(bounds[2 * at], bounds[2 * at + 1]),
  );
}

/** Same as `checkRecords`, for the body of a packed batch. It is valid or invalid as a whole. */
export function checkPacked(body: Uint8Array, count: number, bodyCrc: number): CheckedRecords {
  if (crc32(body) !== bodyCrc) return { bounds: [], invalidAt: 0 };
  const bounds = boundsIn(body, count);
  const isWhole = bounds.length === 2 * count && padded(bounds.at(-1) ?? 0) === body.length;
  return isWhole ? { bounds, invalidAt: undefined } : { bounds: [], invalidAt: 0 };
}

/** The start and end of up to `count` records, interleaved. The last may end beyond `bytes`. */
function boundsIn(bytes: Uint8Array, count: number): number[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const bounds: number[] = [];
  for (let end = 0; bounds.length < 2 * count && end + LENGTH_BYTES <= bytes.length;) {
    const start = end + LENGTH_BYTES;
    end = start + view.getUint32(end, true);
    bounds.push(start, end);
  }
  return bounds;
}
