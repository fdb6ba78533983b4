/**
 * Recognizes the file that a split was planned on. A file may grow, so its version describes only
 * the planned bytes. Reading all of them would double the work, so the checksum covers both ends.
 */
import { crc32c } from "@quorate/runtime/crc32c/internal";
import type { DiskReader, FileStatus } from "../disk/disk.ts";
import { replacedInput, truncatedInput } from "../disk/opened-file.ts";
import type { FileVersion } from "./input.ts";

const SAMPLE_BYTES = 4_096;
/** Shared by all files, because reads are synchronous. */
const samples = new Uint8Array(2 * SAMPLE_BYTES);

/** Returns `undefined` on a disk that does not identify its files, such as `MemoryDisk`. */
export function versionOf(reader: DiskReader): FileVersion | undefined {
  const { size: bytes, identity } = reader;
  return identity && { bytes, checksum: checksumOf(reader, bytes), identity };
}

/** Whether the metadata show neither a write nor a replacement. */
export function isUntouched(
  { size, identity: now }: DiskReader,
  { bytes, identity }: FileVersion,
): boolean {
  if (size !== bytes || identity.volume !== now?.volume) return false;
  return identity.number === now.number && identity.modifiedAtMs === now.modifiedAtMs;
}

/**
 * @param status The file's metadata, if they are more recent than those of `reader`.
 * @throws Error unless the file is the planned one, possibly with appended bytes.
 */
export function checkVersion(
  reader: DiskReader,
  planned: FileVersion,
  status: FileStatus = reader,
): void {
  if (status.size < planned.bytes) throw truncatedInput(status.size);
  if (checksumOf(reader, planned.bytes) !== planned.checksum) throw replacedInput();
  const { identity } = planned;
  // Another machine may have its own copy of the file. FUSE and FAT can renumber an unchanged file.
  const now = status.identity;
  if (identity.volume !== now?.volume || identity.modifiedAtMs === now.modifiedAtMs) return;
  if (identity.number !== now.number) throw replacedInput();
  if (status.size === planned.bytes) {
    throw new Error(
      "the file was modified while it was being read: it has the same size and a new " +
        "modification time; run the job again (with a new journal, if it has one)",
    );
  }
}

/** Covers the first and last `SAMPLE_BYTES` of the first `bytes` bytes, without overlap. */
export function checksumOf(reader: DiskReader, bytes: number): number {
  const sample = samples.subarray(0, bytes).fill(0);
  const tail = sample.subarray(SAMPLE_BYTES);
  // The tail is first, because a reader may still hold it from the split that ended there.
  if (tail.length > 0) reader.read(tail, bytes - tail.length);
  reader.read(sample.subarray(0, SAMPLE_BYTES), 0);
  return crc32c(sample);
}
