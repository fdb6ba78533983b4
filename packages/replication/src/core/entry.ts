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
export const NO_PAYLOAD: Uint8Array = new Uint8Array(0);
/** Entries leave the log in order, so those that share a slab release it together. */
const RECORDS = new BufferPool();

/** Creates an entry outside a log. Its payload is `head` and then `body`. */
export function createEntry(
  term: number,
  kind: EntryKind,
  body?: Uint8Array,
  head?: Uint8Array,
): Entry {
  const record = RECORDS.allocate(recordBytesOf(body, head));
  writeRecord(record, 0, term, kind, body, head);
  return { term, kind, record };
}

/** The size of a record whose payload is `head` and then `body`. */
export function recordBytesOf(
  body: Uint8Array = NO_PAYLOAD,
  head: Uint8Array = NO_PAYLOAD,
): number {
  return HEADER_BYTES + head.length + body.length;
}

/** Encodes such a record at `start`. `head` should be short. */
export function writeRecord(
  into: Uint8Array,
  start: number,
  term: number,
  kind: EntryKind,
  body: Uint8Array = NO_PAYLOAD,
  head: Uint8Array = NO_PAYLOAD,
): void {
  into[start] = ENTRY_KIND[kind];
  const high = Math.floor(term / 2 ** 24);
  const low = term - high * 2 ** 24;
  for (let at = 0; at < 3; at++) {
    into[start + 1 + at] = low >>> (8 * at);
    into[start + 4 + at] = high >>> (8 * at);
  }
  for (let at = 0; at < head.length; at++) into[start + HEADER_BYTES + at] = head[at]!;
  into.set(body, start + HEADER_BYTES + head.length);
}

/** The kind of the record at `start`, or undefined if it is invalid. */
export function kindAt(bytes: Uint8Array, start: number): EntryKind | undefined {
  return KINDS[bytes[start] ?? KINDS.length];
}

/** The term of the record at `start`. */
export function termAt(bytes: Uint8Array, start: number): number {
  const low = bytes[start + 1]! | (bytes[start + 2]! << 8) | (bytes[start + 3]! << 16);
  const high = bytes[start + 4]! | (bytes[start + 5]! << 8) | (bytes[start + 6]! << 16);
  return high * 2 ** 24 + low;
}

/** Copies an entry, so that the buffer it was read from can be released. */
export function copiedEntry({ term, kind, record }: Entry): Entry {
  const own = RECORDS.allocate(record.length);
  own.set(record);
  return { term, kind, record: own };
}

/** Parses a record from `createEntry`. Returns undefined if it is invalid. */
export function entryOf(record: Uint8Array): Entry | undefined {
  const kind = kindAt(record, 0);
  if (kind === undefined || record.length < HEADER_BYTES) return undefined;
  return { term: termAt(record, 0), kind, record };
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

export function payloadOf(entry: Entry): Uint8Array {
  return entry.record.subarray(HEADER_BYTES);
}
