/** The ways in which a Parquet file's bytes are read. */
import type { AsyncBuffer } from "hyparquet";
import type { RandomAccess } from "../record-start.ts";

/** The total read-ahead for the columns of a remote file's row group. */
const READ_AHEAD_BYTES = 32 * 2 ** 20;

type Slice = (start: number, end: number) => ArrayBuffer;

export function footerBytes(file: RandomAccess): AsyncBuffer {
  return {
    byteLength: file.size,
    async slice(start, end = file.size) {
      await file.prefetch?.(start, end);
      return slice(file, start, end);
    },
  };
}

/**
 * Returns the reader of a column chunk, which is read from its start to `chunkEnd`. A remote file
 * is read ahead, but never into the next chunk, whose column may not be selected.
 *
 * @param chunks The number of chunks that are read at the same time.
 */
export function chunkBytes(file: RandomAccess, chunkEnd: number, chunks: number): Slice {
  // Only a remote file has `prefetch`.
  if (!file.prefetch) return (start, end) => slice(file, start, end);
  // `ahead` holds the bytes that were read last, which start at `offset` in the file.
  let offset = 0;
  let ahead = new ArrayBuffer(0);
  return (start, end) => {
    if (start < offset || end > offset + ahead.byteLength) {
      const until = Math.min(chunkEnd, start + Math.floor(READ_AHEAD_BYTES / chunks));
      // The part of a page that was read ahead is not requested again.
      const kept = start < offset ? undefined : new Uint8Array(ahead).subarray(start - offset);
      ahead = slice(file, start, Math.max(end, until), kept);
      offset = start;
    }
    return ahead.slice(start - offset, end - offset);
  };
}

/** @param known The first bytes of the range. */
function slice(file: RandomAccess, start: number, end: number, known?: Uint8Array): ArrayBuffer {
  if (end > file.size) throw new Error(`byte ${end} is past the end of the file`);
  const bytes = new Uint8Array(end - start);
  if (known) bytes.set(known);
  const rest = bytes.subarray(known?.length);
  if (file.read(rest, end - rest.length) < rest.length) throw new Error("the file was truncated");
  return bytes.buffer;
}
