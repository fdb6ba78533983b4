/**
 * A last line without a line end is a record if its file is finished, and half of one if the file
 * is being written. Tasks report such lines, and the job checks them before it commits.
 */
import { FileSystemError } from "@quorate/runtime";
import type { DiskReader } from "../disk/disk.ts";
import { openedFile } from "../disk/opened-file.ts";
import { systemDisk } from "../disk/system-disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { OpenLine } from "../task-report.ts";
import { checksumOf } from "./file-version.ts";

const SEARCH_BYTES = 4_096;

/** Returns the line that includes the byte before `end`, if the file ends within that line. */
export function openLineAt(file: string, reader: DiskReader, end: number): OpenLine | undefined {
  const { size: bytes } = reader;
  for (let at = end - 1; at < bytes; at += SEARCH_BYTES) {
    const chunk = Buffer.allocUnsafe(Math.min(SEARCH_BYTES, bytes - at));
    if (chunk.subarray(0, reader.read(chunk, at)).some(isLineEnd)) return undefined;
  }
  return { file, bytes, checksum: checksumOf(reader, bytes) };
}

/** Returns the job's error if one of the lines has been continued since it was read. */
export function grownLineError(lines: readonly OpenLine[]): MapReduceError | undefined {
  const grown = lines.find(hasGrown);
  if (!grown) return undefined;
  return new MapReduceError(
    "invalid-input",
    `the last line of ${grown.file} was half written when it was read, and has grown since; ` +
      "run the job again (with a new journal, if it has one), or leave out files that are being written",
    { place: { file: grown.file, offset: grown.bytes } },
  );
}

function hasGrown({ file, bytes, checksum }: OpenLine): boolean {
  try {
    using reader = openedFile(systemDisk.open(file));
    const next = new Uint8Array(1);
    if (reader.read(next, bytes) === 0 || next.some(isLineEnd)) return false;
    return checksumOf(reader, bytes) === checksum;
  } catch (error) {
    // The file was removed, or only the workers of a cluster have it.
    if (error instanceof FileSystemError) return false;
    throw error;
  }
}

function isLineEnd(byte: number): boolean {
  return byte === 0x0a || byte === 0x0d;
}
