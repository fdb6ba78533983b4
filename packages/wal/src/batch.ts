import { crc32 } from "node:zlib";
import { BATCH_HEADER_BYTES, writeBatchHeader } from "./batch-header.ts";
import type { PackedRecords } from "./packed-records.ts";
import { padded, storedBytes, writeRecord } from "./record.ts";

/** The position of a batch in the checksum chain. */
export interface Link {
  readonly seed: number;
  readonly number: number;
  readonly previousCrc: number;
}

/** A call that waits for a batch and resolves to `index`. Storing the index saves a closure. */
export interface Waiter {
  readonly index: number;
  readonly resolve: (index: number) => void;
  readonly reject: (reason: unknown) => void;
}

/** The records of one durable write, encoded into a single buffer as they arrive. */
export class Batch {
  readonly firstIndex: number;
  /** Records below this index are dropped as soon as this batch is durable. */
  retainFrom: number;
  /** Index of the last record, up to this batch, that no later call has truncated. */
  lastLiveIndex: number;
  waiters: Waiter[] = [];
  /** Disk address of the batch, or -1 until it is written. */
  place = -1;
  #bytes: Uint8Array;
  /** Of `#bytes`. Only `add` needs it. */
  #view: DataView | undefined;
  #length = BATCH_HEADER_BYTES;
  #count = 0;
  #lastCrc = 0;
  #isPacked = false;

  /** Takes ownership of `buffer`, and replaces it with a larger one when it is full. */
  constructor(firstIndex: number, retainFrom: number, buffer: Uint8Array) {
    this.firstIndex = firstIndex;
    this.retainFrom = retainFrom;
    this.lastLiveIndex = firstIndex - 1;
    this.#bytes = buffer;
  }

  /** Size in bytes, including the header. */
  get length(): number {
    return padded(this.#length);
  }

  get recordCount(): number {
    return this.#count;
  }

  /** The underlying buffer, which can be reused once the batch is written. */
  get buffer(): Uint8Array {
    return this.#bytes;
  }

  /** Copies `record` to the end of the batch. */
  add(record: Uint8Array): void {
    const end = this.#length + storedBytes(record.length);
    if (end > this.#bytes.length) this.#grow(end);
    this.#view ??= new DataView(this.#bytes.buffer, this.#bytes.byteOffset, this.#bytes.length);
    this.#lastCrc = writeRecord(this.#bytes, this.#view, this.#length, record, this.#lastCrc);
    this.#length = end;
    this.#count++;
    this.lastLiveIndex++;
  }

  /** Copies records to the end of a packed log's batch. Do not call `add` on the same batch. */
  addPacked({ bytes, count }: PackedRecords): void {
    const end = this.#length + bytes.length;
    if (padded(end) > this.#bytes.length) this.#grow(padded(end));
    this.#bytes.set(bytes, this.#length);
    this.#isPacked = true;
    this.#length = end;
    this.#count += count;
    this.lastLiveIndex += count;
  }

  /** Fills in the header. Returns the bytes to write and the CRC for the next link. */
  encode({ seed, number, previousCrc }: Link): {
    readonly bytes: Uint8Array;
    readonly crc: number;
  } {
    const bytes = this.#bytes.subarray(0, this.length);
    // The buffer may have the data of another log here.
    for (let at = this.#length; at < bytes.length; at++) bytes[at] = 0;
    const header = {
      previousCrc,
      bodyCrc: this.#isPacked ? crc32(bytes.subarray(BATCH_HEADER_BYTES)) : this.#lastCrc,
      recordCount: this.#count,
      bodyBytes: bytes.length - BATCH_HEADER_BYTES,
      number,
      retainFrom: this.retainFrom,
      firstIndex: this.firstIndex,
    };
    const crc = writeBatchHeader(this.#bytes, header, seed);
    return { bytes, crc };
  }

  #grow(needed: number): void {
    const larger = new Uint8Array(Math.max(needed, 2 * this.#bytes.length));
    larger.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = larger;
    this.#view = undefined;
  }
}
