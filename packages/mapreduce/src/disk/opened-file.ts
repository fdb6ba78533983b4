import { type ByteSource, chunkSource, type RandomAccess } from "@quorate/records/internal";
import type { DiskReader } from "./disk.ts";

/** A file that stays open until the format has finished reading it. */
export interface OpenedFile extends RandomAccess {
  /** Streams the bytes from `start` up to `end` (exclusive), by default to the end of the file. */
  from(start: number, end?: number): ByteSource;
}

export interface ClosableFile extends OpenedFile, DiskReader, Disposable {}

/** Wraps a stream, such as standard input. It has no random access: call only `from(0)`, once. */
export function streamedFile(stream: AsyncIterable<Uint8Array>): OpenedFile {
  return { size: 0, read: () => 0, from: () => chunkSource(stream) };
}

/** Adds streaming, and disposal for `using`, which a custom `Disk` need not implement. */
export function openedFile(reader: DiskReader): ClosableFile {
  return {
    size: reader.size,
    identity: reader.identity,
    currentStatus: reader.currentStatus,
    read: (into, position) => reader.read(into, position),
    from(start, end = reader.size) {
      let at = start;
      return {
        read(into) {
          const count = reader.read(into.subarray(0, end - at), at);
          if (count === 0 && at < end) throw truncatedInput(at);
          at += count;
          return count;
        },
        close: () => undefined,
      };
    },
    close: () => reader.close(),
    [Symbol.dispose]: () => reader.close(),
  };
}

export function truncatedInput(size: number): Error {
  return new Error(`the file was truncated while it was being read; it now has only ${size} bytes`);
}

export function replacedInput(cause?: unknown): Error {
  const message =
    "the file was replaced while it was being read; run the job again (with a new journal, if it " +
    "has one), or give each version of the file its own name";
  return new Error(message, cause === undefined ? {} : { cause });
}
