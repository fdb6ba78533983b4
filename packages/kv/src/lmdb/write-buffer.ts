import { type ByteString, inByteOrder } from "../byte-string.ts";
import { BTree } from "../history/sorted-btree.ts";

export type Row = readonly [ByteString, Uint8Array];

/** Keys from `start` up to, but excluding, `end`. Without an `end`, there is no upper bound. */
export interface Span {
  readonly start: ByteString;
  readonly end: ByteString | undefined;
}

/** Uncommitted writes to a table, by key. `null` deletes its key. */
export type WriteBuffer = BTree<ByteString, Uint8Array | null>;

type Write = readonly [ByteString, Uint8Array | null];

export function createWriteBuffer(): WriteBuffer {
  return new BTree<ByteString, Uint8Array | null>(undefined, inByteOrder);
}

/** Iterates the writes within a span, in ascending order. */
export function* writesIn(buffer: WriteBuffer, { start, end }: Span): Generator<Write> {
  for (const write of buffer.entries(start)) {
    if (end !== undefined && write[0] >= end) return;
    yield write;
  }
}

/** Applies the writes within a span to its ascending `rows`. */
export function applyWrites(rows: Iterable<Row>, buffer: WriteBuffer, span: Span): Iterable<Row> {
  return buffer.size === 0 ? rows : merge(rows, writesIn(buffer, span), (a, b) => a < b);
}

/** Applies the writes within a span to its descending `rows`. */
export function applyWritesDown(
  rows: Iterable<Row>,
  buffer: WriteBuffer,
  span: Span,
): Iterable<Row> {
  return buffer.size === 0 ? rows : merge(rows, writesDownIn(buffer, span), (a, b) => a > b);
}

function* writesDownIn(buffer: WriteBuffer, { start, end }: Span): Generator<Write> {
  for (const write of buffer.entriesReversed(end, undefined, end !== undefined)) {
    if (write[0] < start) return;
    yield write;
  }
}

function* merge(
  rows: Iterable<Row>,
  writes: Iterator<Write, void>,
  isBefore: (a: ByteString, b: ByteString) => boolean,
): Generator<Row> {
  let write = writes.next().value;
  for (const row of rows) {
    let isReplaced = false;
    for (; write && !isBefore(row[0], write[0]); write = writes.next().value) {
      isReplaced = write[0] === row[0];
      if (write[1]) yield write as Row;
    }
    if (!isReplaced) yield row;
  }
  for (; write; write = writes.next().value) if (write[1]) yield write as Row;
}
