import type { Database, RangeOptions, Transaction } from "lmdb";
import type { ByteString } from "../byte-string.ts";
import type { BufferedTable, Commits } from "./commits.ts";
import {
  applyWrites,
  applyWritesDown,
  createWriteBuffer,
  type Row,
  type Span,
  type WriteBuffer,
  writesIn,
} from "./write-buffer.ts";

/**
 * A table of an LMDB environment, with byte strings as keys. A read applies `#committing` and then
 * `#waiting` to the file's rows. Applying a write twice changes nothing, so it does not matter
 * whether the commit in progress has reached the file.
 */
export class LmdbTable implements BufferedTable {
  readonly #table: Database<Buffer, Buffer>;
  readonly #commits: Commits;
  /**
   * The writes of the commit in progress. Replaced but never modified, so `freeze` needs no copy.
   */
  #committing: WriteBuffer = createWriteBuffer();
  /** The writes for the next commit. */
  #waiting: WriteBuffer = createWriteBuffer();

  constructor(table: Database<Buffer, Buffer>, commits: Commits) {
    this.#table = table;
    this.#commits = commits;
  }

  get size(): number {
    const { entryCount } = this.#table.getStats() as { readonly entryCount: number };
    return entryCount + this.#countAdded({ start: "", end: undefined });
  }

  get(key: ByteString): Uint8Array | undefined {
    let value = this.#waiting.get(key);
    if (value === undefined) value = this.#committing.get(key);
    return value === undefined ? this.#table.getBinary(bytesOf(key)) : (value ?? undefined);
  }

  /** `value` must not be modified afterwards. */
  put(key: ByteString, value: Uint8Array): void {
    if (this.#commits.isBuffering) this.#buffer(key, value);
    else this.#table.putSync(bytesOf(key), value as Buffer);
  }

  delete(key: ByteString): void {
    if (this.#commits.isBuffering) this.#buffer(key, null);
    else this.#table.removeSync(bytesOf(key));
  }

  /** Must not be called while writes are buffered. */
  clear(): void {
    this.#table.clearSync();
  }

  /**
   * Iterates from `start` up to, but excluding, `end`. The table must not change during the
   * iteration.
   */
  range(start: ByteString, end: ByteString | undefined): Iterable<Row> {
    return this.#range({ start, end }, this.#waiting, this.#committing);
  }

  /** Iterates the same range as `range`, in descending order. */
  rangeDown(start: ByteString, end: ByteString | undefined): Iterable<Row> {
    const span = { start, end };
    const committed = applyWritesDown(this.#storedDown(span), this.#committing, span);
    return applyWritesDown(committed, this.#waiting, span);
  }

  /** Returns a `range` function that does not see later writes. `transaction` must be current. */
  freeze(transaction: Transaction): LmdbTable["range"] {
    const waiting = this.#waiting.clone();
    const committing = this.#committing;
    return (start, end) => this.#range({ start, end }, waiting, committing, transaction);
  }

  count(start: ByteString, end: ByteString | undefined): number {
    const span = { start, end };
    return this.#table.getKeysCount(optionsOf(span)) + this.#countAdded(span);
  }

  startCommit(): void {
    this.#committing = this.#waiting;
    this.#waiting = createWriteBuffer();
    this.#committing.forEachPair((key, value) => {
      if (value) void this.#table.put(bytesOf(key), value as Buffer);
      else void this.#table.remove(bytesOf(key));
    });
  }

  endCommit(): void {
    this.#committing = createWriteBuffer();
  }

  #buffer(key: ByteString, value: Uint8Array | null): void {
    this.#waiting.set(key, value);
    this.#commits.buffered(this, key.length + (value?.length ?? 0));
  }

  #range(
    span: Span,
    waiting: WriteBuffer,
    committing: WriteBuffer,
    transaction?: Transaction,
  ): Iterable<Row> {
    const committed = applyWrites(this.#stored(span, transaction), committing, span);
    return applyWrites(committed, waiting, span);
  }

  /** The number of keys that the buffered writes add to a span of the file, less those they delete. */
  #countAdded(span: Span): number {
    let added = 0;
    for (const buffer of [this.#waiting, this.#committing]) {
      for (const [key, value] of writesIn(buffer, span)) {
        if (buffer === this.#committing && this.#waiting.has(key)) continue;
        added += Number(value !== null) - Number(this.#table.doesExist(bytesOf(key)));
      }
    }
    return added;
  }

  *#stored(span: Span, transaction?: Transaction): Generator<Row> {
    const options = optionsOf(span);
    if (transaction) options.transaction = transaction;
    for (const { key, value } of this.#table.getRange(options)) yield [textOf(key), value];
  }

  *#storedDown({ start, end }: Span): Generator<Row> {
    const options: RangeOptions = { reverse: true };
    if (end !== undefined) options.start = bytesOf(end);
    for (const { key, value } of this.#table.getRange(options)) {
      const at = textOf(key);
      if (at === end) continue;
      if (at < start) return;
      yield [at, value];
    }
  }
}

function optionsOf({ start, end }: Span): RangeOptions {
  return end === undefined
    ? { start: bytesOf(start) }
    : { start: bytesOf(start), end: bytesOf(end) };
}

function bytesOf(text: ByteString): Buffer {
  return Buffer.from(text, "latin1");
}

function textOf(key: Buffer): ByteString {
  return key.toString("latin1");
}
