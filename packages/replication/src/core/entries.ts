import { ReplicationError } from "../replication-error.ts";
import { BufferPool } from "./buffer-pool.ts";
import { type ByteWriter, setUint32 } from "./byte-writer.ts";
import { type Entry, type EntryKind, HEADER_BYTES, kindAt, termAt } from "./entry.ts";

/** In a run, each record follows its length, a little-endian 32-bit integer. */
export const LENGTH_BYTES = 4;
/** Maximum number of bytes that a storage adds to a record. */
const LOG_OVERHEAD_BYTES = 16;
const NO_BYTES = new Uint8Array(0);
const RUNS = new BufferPool();

/**
 * Consecutive entries in one piece of memory, in the form that they have in messages and in the
 * write-ahead log. The bytes never change.
 */
export interface Run {
  readonly bytes: Uint8Array;
  /** The number of entries, at least 1. */
  readonly count: number;
}

/**
 * An immutable list of consecutive entries, stored as runs. An `Entry` object exists only for a
 * caller that iterates. Finding a position takes time in proportion to the entries before it.
 */
export class Entries implements Iterable<Entry> {
  static readonly NONE: Entries = new Entries([]);
  readonly length: number;
  /** Total size of the records, without their lengths. */
  readonly recordBytes: number;
  readonly #runs: readonly Run[];

  constructor(runs: readonly Run[]) {
    let length = 0;
    let runBytes = 0;
    for (const { bytes, count } of runs) {
      length += count;
      runBytes += bytes.length;
    }
    this.length = length;
    this.recordBytes = runBytes - LENGTH_BYTES * length;
    this.#runs = runs;
  }

  /** Copies entries into one run. */
  static of(entries: readonly Entry[]): Entries {
    if (entries.length === 0) return Entries.NONE;
    return new Entries([runOf(entries.map(({ record }) => record))]);
  }

  /**
   * Validates a run from another node, and returns it without a copy. All entries are checked
   * first, because a node could not reject one halfway through appending them.
   *
   * @param checkConfiguration Throws if the payload of a configuration entry is invalid.
   * @param failure Creates the error for other invalid bytes.
   */
  static parse(
    bytes: Uint8Array,
    checkConfiguration: (payload: Uint8Array) => unknown,
    failure: (reason: string) => Error = (reason) => new ReplicationError("corrupt", reason),
  ): Entries {
    let count = 0;
    for (let end = 0; end < bytes.length; count++) {
      const start = end + LENGTH_BYTES;
      end = start + lengthAt(bytes, end);
      const kind = kindAt(bytes, start);
      if (end < start + HEADER_BYTES || end > bytes.length || kind === undefined) {
        throw failure("a message has an invalid entry");
      }
      if (kind === "configuration") checkConfiguration(bytes.subarray(start + HEADER_BYTES, end));
    }
    return count === 0 ? Entries.NONE : new Entries([{ bytes, count }]);
  }

  get runs(): readonly Run[] {
    return this.#runs;
  }

  /** Size in a message: the records and their lengths. */
  get runBytes(): number {
    return this.recordBytes + LENGTH_BYTES * this.length;
  }

  /** An estimate that includes the storage's overhead, which dominates for small entries. */
  get bytesOnDisk(): number {
    return this.recordBytes + LOG_OVERHEAD_BYTES * this.length;
  }

  /** Writes the bytes that `parse` reads. */
  writeTo(writer: ByteWriter): void {
    for (const { bytes } of this.#runs) writer.raw(bytes);
  }

  cursor(): EntryCursor {
    return new EntryCursor(this.#runs);
  }

  /** The term of the entry at a position from 0, or undefined if there is none. */
  termAt(position: number): number | undefined {
    if (position < 0 || position >= this.length) return undefined;
    const cursor = this.cursor();
    for (let at = 0; at <= position; at++) cursor.next();
    return cursor.term;
  }

  /** The entries from position `start` up to, but excluding, `end`. Neither may be negative. */
  slice(start: number, end: number = this.length): Entries {
    if (start === 0 && end >= this.length) return this;
    const builder = new EntriesBuilder();
    const cursor = this.cursor();
    for (let at = 0; at < end && cursor.next(); at++) {
      if (at >= start) builder.add(cursor.bytes, cursor.start, cursor.end);
    }
    return builder.finish();
  }

  concat(later: Entries): Entries {
    return this.length === 0 ? later : new Entries([...this.#runs, ...later.#runs]);
  }

  *[Symbol.iterator](): Iterator<Entry> {
    for (const cursor = this.cursor(); cursor.next();) {
      const { term, kind, bytes, start, end } = cursor;
      yield { term, kind, record: bytes.subarray(start, end) };
    }
  }
}

/** Visits the entries of runs without allocating. Call `next` before reading the first one. */
export class EntryCursor {
  /** The current entry's record is the part of `bytes`, its run, from `start` up to `end`. */
  bytes: Uint8Array = NO_BYTES;
  start = 0;
  end = 0;
  readonly #runs: readonly Run[];
  #nextRun = 0;

  constructor(runs: readonly Run[]) {
    this.#runs = runs;
  }

  get term(): number {
    return termAt(this.bytes, this.start);
  }

  get kind(): EntryKind {
    return kindAt(this.bytes, this.start)!;
  }

  /** Moves to the next entry. Returns false if there is none. */
  next(): boolean {
    if (this.end === this.bytes.length) {
      if (this.#nextRun === this.#runs.length) return false;
      this.bytes = this.#runs[this.#nextRun++]!.bytes;
      this.end = 0;
    }
    this.start = this.end + LENGTH_BYTES;
    this.end = this.start + lengthAt(this.bytes, this.end);
    return true;
  }
}

/** Collects records without copying them. Those that are adjacent in memory become one run. */
export class EntriesBuilder {
  readonly #runs: Run[] = [];
  #bytes: Uint8Array = NO_BYTES;
  #from = 0;
  #to = 0;
  #count = 0;

  /** Adds the record from `start` up to `end`. Its length must precede it in `bytes`. */
  add(bytes: Uint8Array, start: number, end: number): void {
    if (bytes !== this.#bytes || start !== this.#to + LENGTH_BYTES) {
      this.#endRun();
      this.#bytes = bytes;
      this.#from = start - LENGTH_BYTES;
    }
    this.#to = end;
    this.#count++;
  }

  /** The builder must not be used afterwards. */
  finish(): Entries {
    this.#endRun();
    return this.#runs.length === 0 ? Entries.NONE : new Entries(this.#runs);
  }

  #endRun(): void {
    if (this.#count === 0) return;
    this.#runs.push({ bytes: this.#bytes.subarray(this.#from, this.#to), count: this.#count });
    this.#count = 0;
  }
}

/** Copies at least one record into a run. A storage can so write its own records among entries. */
export function runOf(records: readonly Uint8Array[]): Run {
  const bytes = RUNS.allocate(records.reduce((sum, { length }) => sum + LENGTH_BYTES + length, 0));
  let at = 0;
  for (const record of records) {
    setUint32(bytes, at, record.length);
    bytes.set(record, at + LENGTH_BYTES);
    at += LENGTH_BYTES + record.length;
  }
  return { bytes, count: records.length };
}

/** A byte beyond the end counts as 0. The result is negative for a length of 2 GiB or more. */
function lengthAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}
