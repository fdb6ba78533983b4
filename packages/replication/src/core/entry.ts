import { ReplicationError } from "../replication-error.ts";
import { BufferPool } from "./buffer-pool.ts";

/** The kinds of entries, with the numbers that are stored on disk. */
export const ENTRY_KIND = { noop: 0, command: 1, configuration: 2 } as const;

export type EntryKind = keyof typeof ENTRY_KIND;

/**
 * A log entry. Its index is implied by its position. `record` encodes the kind, term and payload.
 * It is built once by the proposer and written to disks and sockets unchanged.
 */
export interface Entry {
  readonly term: number;
  readonly kind: EntryKind;
  readonly record: Uint8Array;
}

/** A log index and the term of its entry. `{ index: 0, term: 0 }` precedes the first entry. */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

export const LOG_START: LogPosition = { index: 0, term: 0 };

/** One byte for the kind, then the term as a little-endian 48-bit unsigned integer. */
export const HEADER_BYTES = 7;
const KINDS = Object.keys(ENTRY_KIND) as EntryKind[];
/** Maximum number of bytes that the write-ahead log adds to a record. */
const LOG_OVERHEAD_BYTES = 16;
const NO_PAYLOAD = new Uint8Array(0);
/** Entries leave the log in order, so those that share a slab release it together. */
const RECORDS = new BufferPool();

export function createEntry(
  term: number,
  kind: EntryKind,
  payload: Uint8Array = NO_PAYLOAD,
): Entry {
  const record = RECORDS.allocate(HEADER_BYTES + payload.length);
  record[0] = ENTRY_KIND[kind];
  const low = term % 2 ** 24;
  const high = (term - low) / 2 ** 24;
  for (let at = 0; at < 3; at++) {
    record[1 + at] = low >>> (8 * at);
    record[4 + at] = high >>> (8 * at);
  }
  record.set(payload, HEADER_BYTES);
  return { term, kind, record };
}

/** Copies an entry, so that the buffer it was read from can be released. */
export function copiedEntry({ term, kind, record }: Entry): Entry {
  const own = RECORDS.allocate(record.length);
  own.set(record);
  return { term, kind, record: own };
}

/** Parses a record from `createEntry`. Returns undefined if it is invalid. */
export function entryOf(record: Uint8Array): Entry | undefined {
  const kind = KINDS[record[0] ?? KINDS.length];
  if (kind === undefined || record.length < HEADER_BYTES) return undefined;
  const low = record[1]! | (record[2]! << 8) | (record[3]! << 16);
  const high = record[4]! | (record[5]! << 8) | (record[6]! << 16);
  return { term: high * 2 ** 24 + low, kind, record };
}

/**
 * Parses the stored record at `index`.
 *
 * @throws {ReplicationError} `damaged` if it is not an entry.
 */
export function storedEntry(index: number, record: Uint8Array): Entry {
  const entry = entryOf(record);
  if (entry) return entry;
  throw new ReplicationError("damaged", `record ${index} of the log is not an entry`);
}

/** Estimates the size of entries on disk, including the overhead that dominates small ones. */
export function bytesOnDisk(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const { record } of entries) bytes += record.length + LOG_OVERHEAD_BYTES;
  return bytes;
}

export function payloadOf(entry: Entry): Uint8Array {
  return entry.record.subarray(HEADER_BYTES);
}
