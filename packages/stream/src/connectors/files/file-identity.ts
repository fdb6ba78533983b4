import { crc32 } from "node:zlib";
import {
  type ByteSource,
  compressionOf,
  readUpTo,
  type TextPosition,
  unpackedFile,
} from "@quorate/records/internal";
import { RecordsError } from "@quorate/records";
import type { Entry, InputFile } from "./input-disk.ts";
import { isLogName } from "./log-names.ts";

/** Where to resume reading a file, and how to recognize that file. Stored in checkpoints. */
export interface FilePosition {
  /** Byte offset. For a compressed or non-UTF-8 file, it is the offset in the decoded text. */
  readonly at: number;
  /**
   * The first 64 bytes in hexadecimal. Once reading has started, only bytes before `at`. Empty if
   * no bytes are known, and then it identifies no file.
   */
  readonly head: string;
  /** Whether the file had been read to its end. */
  readonly isEnd: boolean;
  /** Number of line ends before `at`. */
  readonly line?: number | undefined;
  /** Checksum of the first bytes, because the first 64 bytes of logs are often equal. */
  readonly sum?: Checksum;
  /** Checksum of the last bytes that were read, because files can share their first 4 KiB. */
  readonly tail?: Tail | undefined;
  /** Checksum of all that was read from an uncompressed file, up to `MAX_BODY_BYTES`. */
  readonly body?: Checksum | undefined;
  /** Number of file bytes that were read. Set only if `at` is an offset in decoded text. */
  readonly decodedBytes?: number;
  /** Lets a non-UTF-8 file resume near `at`, without decoding it from its start. */
  readonly anchor?: TextPosition["anchor"];
  /** Start of a last line that was read without a line end. `isEmpty` if it gave no record. */
  readonly last?: TextPosition & { readonly isEmpty?: boolean };
  /** Set if the file ends with a line that has no line end, and that was left for a later run. */
  readonly hasOpenLine?: boolean;
  /** Set inside a batch: reading resumes at `from`, and leaves out the first `skip` records. */
  readonly inside?: { readonly from: TextPosition; readonly skip: number };
  /** Set once the file has been renamed, which means that its writer is about to finish. */
  readonly isRotated?: boolean | undefined;
  /** Set once the file has grown after it was read to its end. */
  readonly isLog?: boolean | undefined;
  /** Set if the file is a copy of a log that was truncated inside its last line. */
  readonly isTorn?: boolean | undefined;
  /** Set if the file starts with the rest of such a line. */
  readonly startsInLine?: boolean | undefined;
  /** The name that a rotated file had as a log. */
  readonly rotatedFrom?: string | undefined;
  /** Checksums of the log's archives. Only earlier versions store them here; see `ArchiveList`. */
  readonly archives?: readonly number[];
  /** Whether `archives` covers names like `app.log.2024-01-31`, which 0.2.0 did not know. */
  readonly hasDatedArchives?: boolean;
  /** The name under which the file was last seen. @default the name of the split */
  readonly name?: string | undefined;
  /** See `Entry.id`. Absent in the positions of 0.3.0, like `bornAtMs` and `modifiedAtMs`. */
  readonly id?: string | undefined;
  readonly bornAtMs?: number | undefined;
  readonly modifiedAtMs?: number | undefined;
  readonly isCompressed?: boolean | undefined;
  /** The `Entry.version` at which nothing was left to read. */
  readonly version?: string | undefined;
  /** The `Entry.id` of the directory in which the file was last seen. */
  readonly directoryId?: string | undefined;
  /** See `Entry.createdAtMs`. */
  readonly createdAtMs?: number | undefined;
  /** The wall time at which the file vanished together with its directory. */
  readonly missingSinceMs?: number;
}

/** A split and its position. */
export interface KnownFile {
  readonly split: string;
  /** The name under which the file was last seen. */
  readonly name: string;
  readonly position: FilePosition;
}

/** A checksum of a file's first bytes. */
interface Checksum {
  readonly bytes: number;
  readonly crc32: number;
}

/** A checksum of the bytes that precede the file offset `end`. */
interface Tail {
  readonly end: number;
  readonly crc32: number;
  /** Set if the bytes are compressed. */
  readonly compression?: string;
}

type Compression = ReturnType<typeof compressionOf>;

const HEAD_BYTES = 64;
export const SUM_BYTES = 4_096;
/** The last 8 bytes of a gzip file are the checksum and the length of all its text. */
const COMPRESSED_TAIL_BYTES = 8;
const MAX_BODY_BYTES = 2 ** 24;
const CHUNK_BYTES = 2 ** 16;
/** An upload, a copying or a compression that has paused for this long has ended. */
export const MAX_STALL_MS: number = 10 * 60_000;

/** Whether the position identifies no content. */
export function isEmpty({ position }: KnownFile): boolean {
  return position.head === "";
}

/** Whether a writer appends to the file from time to time. */
export function isLog({ name, position }: KnownFile): boolean {
  return position.isLog === true || isLogName(position.rotatedFrom ?? name) || isLogName(name);
}

/** Whether an entry is the file of a position, or `undefined` if the file system cannot tell. */
export function isSameFile(entry: Entry, position: FilePosition): boolean | undefined {
  // An inode's number is reused, so its creation time must be equal too.
  if (entry.bornAtMs !== undefined && position.bornAtMs !== undefined)
    return entry.id === position.id && entry.bornAtMs === position.bornAtMs;
  if (entry.createdAtMs === undefined || position.createdAtMs === undefined) return undefined;
  return entry.createdAtMs === position.createdAtMs;
}

/** Returns the fields that describe the file, as opposed to the progress in it. */
export function placeOf(position: FilePosition): Partial<FilePosition> {
  const { name, id, bornAtMs, createdAtMs, modifiedAtMs, directoryId, isCompressed } = position;
  const { isRotated, rotatedFrom, isTorn, startsInLine } = position;
  const times = { bornAtMs, createdAtMs, modifiedAtMs };
  const rotation = { isRotated, rotatedFrom, isTorn, startsInLine };
  return { name, id, directoryId, isCompressed, ...times, ...rotation };
}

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
  readonly #compression: Compression;

  private constructor(bytes: Buffer, size: number, compression: Compression) {
    this.#bytes = bytes;
    this.#head = bytes.toString("hex", 0, HEAD_BYTES);
    this.size = size;
    this.isCompressed = compression !== "none";
    this.#compression = compression;
  }

  static async of(file: InputFile): Promise<Fingerprint> {
    const size = await file.size();
    const head = await readUpTo(fileSource(file, 0), Math.min(size, SUM_BYTES));
    const compression = compressionOf(head);
    if (compression === "none") return new Fingerprint(head, size, compression);
    const text = await unpackedFile(fileSource(file, 0));
    try {
      return new Fingerprint(await readUpTo(text, SUM_BYTES), size, compression);
    } catch {
      // The file is still being written, or it is corrupt. Reading it reports the corruption.
      return new Fingerprint(Buffer.alloc(0), size, compression);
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

  /** Returns the checksum of the first `length` bytes, unless fewer are known. */
  checksumOf(length: number): number | undefined {
    return length > this.#bytes.length ? undefined : crc32(this.#bytes.subarray(0, length));
  }

  /** Checksum of the first bytes. It stays the same when the file is compressed. */
  get checksum(): number {
    return crc32(this.#bytes);
  }

  /** Returns the tail of `file` at offset `end`, or `undefined` if the file is shorter. */
  async tail(file: InputFile, end: number): Promise<Tail | undefined> {
    const length = Math.min(end, this.isCompressed ? COMPRESSED_TAIL_BYTES : SUM_BYTES);
    const bytes = await readUpTo(fileSource(file, end - length), length);
    if (bytes.length < length) return undefined;
    const tail = { end, crc32: crc32(bytes) };
    return this.isCompressed ? { ...tail, compression: this.#compression } : tail;
  }

  /** Whether `position` belongs to `file`, which is the file of this fingerprint. */
  async matches(file: InputFile, position: FilePosition): Promise<boolean> {
    const { tail } = position;
    if (!this.matchesStart(position)) return false;
    if (!tail) return true;
    if ((tail.compression ?? "none") === this.#compression) {
      return (await this.tail(file, tail.end))?.crc32 === tail.crc32;
    }
    // A checksum of compressed bytes cannot be compared with another form of the file.
    if (tail.compression !== undefined) return true;
    const checksum = checksumBetween(file, Math.max(0, tail.end - SUM_BYTES), tail.end);
    return (await unlessCorrupt(checksum)) === tail.crc32;
  }

  /** Whether the file has the first bytes of `position`, and is long enough. */
  matchesStart({ at, head, sum, decodedBytes = at }: FilePosition): boolean {
    if (!this.#head.startsWith(head)) return false;
    if (!this.isCompressed && this.size < Math.min(at, decodedBytes)) return false;
    return !sum || this.checksumOf(sum.bytes) === sum.crc32;
  }

  /** Returns the position at this file's end, if it is a shorter copy of the file of `position`. */
  async endOfShorterCopy(
    file: InputFile,
    position: FilePosition,
  ): Promise<FilePosition | undefined> {
    const { at, head, sum, decodedBytes, inside } = position;
    const hasSum = this.#bytes.length >= (sum?.bytes ?? 0);
    const startsAlike = hasSum
      ? this.matchesStart({ ...position, decodedBytes: 0 })
      : this.#head !== "" && head.startsWith(this.#head);
    if (!startsAlike) return undefined;
    if ((await unlessCorrupt(isLongerThan(file, (decodedBytes ?? at) - 1))) !== false)
      return undefined;
    const end = { ...this.identity(SUM_BYTES), isEnd: !inside, ...(inside && { inside }) };
    // An offset in decoded text may lie beyond the end, where reading finds nothing.
    const isPlain = !this.isCompressed && decodedBytes === undefined;
    return isPlain ? { ...end, at: this.size } : { ...end, at, decodedBytes: this.size };
  }
}

/** Finds the positions whose first bytes a file has, without comparing the file with each. */
export class PositionIndex<K extends { readonly position: FilePosition }> {
  /** The positions, by the length and the checksum of their first bytes. */
  readonly #byLength = new Map<number, Map<number, K[]>>();

  constructor(known: readonly K[]) {
    for (const each of known) {
      const head = Buffer.from(each.position.head, "hex");
      const { sum = { bytes: head.length, crc32: crc32(head) } } = each.position;
      this.#byLength.getOrInsert(sum.bytes, new Map()).getOrInsert(sum.crc32, []).push(each);
    }
  }

  startsOf(fingerprint: Fingerprint): readonly K[] {
    return [...this.#byLength].flatMap(
      ([length, byChecksum]) => byChecksum.get(fingerprint.checksumOf(length) ?? -1) ?? [],
    );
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

/** Returns `FilePosition.body` for a file that has been read up to the offset `end`. */
export async function extendedBody(
  file: InputFile,
  body: Checksum | undefined,
  end: number,
): Promise<Checksum> {
  const { bytes: from = 0, crc32: before = 0 } = body ?? {};
  const length = Math.max(0, Math.min(end, MAX_BODY_BYTES) - from);
  const bytes = await readUpTo(fileSource(file, from), length);
  return { bytes: from + bytes.length, crc32: bytes.length > 0 ? crc32(bytes, before) : before };
}

/** Whether a file agrees with a position between the ends that `Fingerprint.matches` compares. */
export async function matchesBody(file: InputFile, { body }: FilePosition): Promise<boolean> {
  return !body || (await unlessCorrupt(checksumBetween(file, 0, body.bytes))) === body.crc32;
}

/** Whether the file has more than `bytes` bytes, after decompression if it is compressed. */
export async function isLongerThan(file: InputFile, bytes: number): Promise<boolean> {
  if (!(await isCompressedFile(file))) return (await file.size()) > bytes;
  for await (const { at, chunk } of textOf(file)) if (at + chunk.length > bytes) return true;
  return false;
}

/** Returns the checksum of the decompressed file's first `bytes` bytes, or of all if it is shorter. */
export async function checksumOfStart(file: InputFile, bytes: number): Promise<number> {
  let checksum = 0;
  for await (const { at, chunk } of textOf(file)) {
    checksum = crc32(chunk.subarray(0, bytes - at), checksum);
    if (at + chunk.length >= bytes) break;
  }
  return checksum;
}

/** Whether the file's last line has no line end. */
export async function endsInLine(file: InputFile): Promise<boolean> {
  let last: number | undefined;
  if (await isCompressedFile(file)) for await (const { chunk } of textOf(file)) last = chunk.at(-1);
  else [last] = await readUpTo(fileSource(file, Math.max(0, (await file.size()) - 1)), 1);
  // A line end of UTF-16 can end with a zero byte.
  return last !== undefined && ![0, 10, 13].includes(last);
}

/** Returns the offset after the first line feed, if there is one. */
export async function secondLineStart(file: InputFile): Promise<number | undefined> {
  for await (const { at, chunk } of textOf(file))
    if (chunk.includes(10)) return at + chunk.indexOf(10) + 1;
  return undefined;
}

/** Resolves to `undefined` if a compressed file is corrupt, or is still being written. */
export function unlessCorrupt<R>(reading: Promise<R>): Promise<R | undefined> {
  return reading.catch((error: unknown) => {
    if (!(error instanceof RecordsError)) throw error;
    return undefined;
  });
}

async function isCompressedFile(file: InputFile): Promise<boolean> {
  return compressionOf(await readUpTo(fileSource(file, 0), HEAD_BYTES)) !== "none";
}

/** Returns `undefined` if the decompressed file is shorter than `end`. */
async function checksumBetween(
  file: InputFile,
  start: number,
  end: number,
): Promise<number | undefined> {
  let checksum = 0;
  for await (const { at, chunk } of textOf(file)) {
    if (at + chunk.length > start)
      checksum = crc32(chunk.subarray(Math.max(0, start - at), end - at), checksum);
    if (at + chunk.length >= end) return checksum;
  }
  return undefined;
}

/** Yields the decompressed bytes with their offsets. Each chunk overwrites the one before it. */
async function* textOf(file: InputFile): AsyncGenerator<{ at: number; chunk: Buffer }> {
  const text = await unpackedFile(fileSource(file, 0));
  try {
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
    for (let at = 0, count; (count = await text.read(buffer)) > 0; at += count)
      yield { at, chunk: buffer.subarray(0, count) };
  } finally {
    text.close();
  }
}
