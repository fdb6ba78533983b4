import { crc32 } from "node:zlib";
import { type ByteSource, compressionOf, type TextPosition, unpacked } from "@quorate/records";
import type { InputFile } from "./input-disk.ts";

/** Where to resume reading a file, and how to recognize that file. Stored in checkpoints. */
export interface FilePosition {
  /** Byte offset. For a compressed or non-UTF-8 file, it is the offset in the decoded text. */
  readonly at: number;
  /** The first 64 bytes in hexadecimal. Once reading has started, only bytes before `at`. */
  readonly head: string;
  /** Whether the file had been read to its end. */
  readonly isEnd: boolean;
  /** Number of line ends before `at`. */
  readonly line?: number | undefined;
  /** Checksum of the first bytes, because the first 64 bytes of logs are often equal. */
  readonly sum?: { readonly bytes: number; readonly crc32: number };
  /** Number of file bytes that were read. Set only if `at` is an offset in decoded text. */
  readonly decodedBytes?: number;
  /** Lets a non-UTF-8 file resume near `at`, without decoding it from its start. */
  readonly anchor?: TextPosition["anchor"];
  /** Start of a last record that was read without a line end. It is reread if the file grows. */
  readonly last?: TextPosition;
  /** Set once the file has been renamed, which means that its writer is about to finish. */
  readonly isRotated?: boolean;
}

/** The position of an empty file. It also replaces the position of a name that was vacated. */
export const EMPTY: FilePosition = { at: 0, head: "", isEnd: true };

const HEAD_BYTES = 64;
const SUM_BYTES = 4_096;

/**
 * The first bytes of a file, which identify it when it is renamed. They are decompressed, because a
 * rotated log may be compressed as well.
 */
export class Fingerprint {
  readonly #bytes: Buffer;
  readonly #head: string;
  /** The file's size when the fingerprint was taken. */
  readonly size: number;
  readonly isCompressed: boolean;

  private constructor(bytes: Buffer, size: number, isCompressed: boolean) {
    this.#bytes = bytes;
    this.#head = bytes.toString("hex", 0, HEAD_BYTES);
    this.size = size;
    this.isCompressed = isCompressed;
  }

  static async of(file: InputFile): Promise<Fingerprint> {
    const size = await file.size();
    const head = await readUpTo(fileSource(file, 0), Math.min(size, SUM_BYTES));
    const compression = compressionOf(head);
    if (compression === "none") return new Fingerprint(head, size, false);
    const text = unpacked(fileSource(file, 0), compression);
    try {
      return new Fingerprint(await readUpTo(text, SUM_BYTES), size, true);
    } catch {
      // The file is still being written, or it is corrupt. Reading it reports the corruption.
      return new Fingerprint(Buffer.alloc(0), size, true);
    } finally {
      text.close();
    }
  }

  /** The position of the file before anything is read. */
  get start(): FilePosition {
    return { at: 0, ...this.identity(SUM_BYTES), isEnd: this.#bytes.length === 0 };
  }

  /** Whether a new fingerprint could identify a position at offset `at` better. */
  isShorterThan(at: number): boolean {
    return this.#bytes.length < Math.min(at, SUM_BYTES);
  }

  /** Returns the fields that identify the file by its first `length` bytes. */
  identity(length: number): Pick<FilePosition, "head" | "sum"> {
    const bytes = this.#bytes.subarray(0, length);
    const head = bytes.toString("hex", 0, HEAD_BYTES);
    return { head, sum: { bytes: bytes.length, crc32: crc32(bytes) } };
  }

  /** Whether `position` belongs to this file. */
  matches({ at, head, sum, decodedBytes = at }: FilePosition): boolean {
    if (!this.#head.startsWith(head)) return false;
    if (!this.isCompressed && this.size < decodedBytes) return false;
    if (!sum) return true;
    const bytes = this.#bytes.subarray(0, sum.bytes);
    return bytes.length === sum.bytes && crc32(bytes) === sum.crc32;
  }

  /** Whether the file starts like the one that was read, so reading it would repeat records. */
  overlaps({ head }: FilePosition): boolean {
    return this.#head !== "" && (head.startsWith(this.#head) || this.#head.startsWith(head));
  }
}

/** Reads a file from `position` on. Closing the source does not close the file. */
export function fileSource(file: Pick<InputFile, "read">, position: number): ByteSource {
  let at = position;
  return {
    read: async (into) => {
      const count = await file.read(into, at);
      at += count;
      return count;
    },
    close: () => undefined,
  };
}

/** Whether the file has more than `bytes` bytes, after decompression if it is compressed. */
export async function isLongerThan(file: InputFile, bytes: number): Promise<boolean> {
  const compression = compressionOf(await readUpTo(fileSource(file, 0), HEAD_BYTES));
  if (compression === "none") return (await file.size()) > bytes;
  const text = unpacked(fileSource(file, 0), compression);
  try {
    const buffer = Buffer.alloc(16 * SUM_BYTES);
    for (let length = 0; length <= bytes;) {
      const count = await text.read(buffer);
      if (count === 0) return false;
      length += count;
    }
    return true;
  } finally {
    text.close();
  }
}

async function readUpTo(source: ByteSource, bytes: number): Promise<Buffer> {
  const into = Buffer.alloc(bytes);
  let length = 0;
  while (length < bytes) {
    const count = await source.read(into.subarray(length));
    if (count === 0) break;
    length += count;
  }
  return into.subarray(0, length);
}
