import { join } from "node:path";
import type { File, FileSystem } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { SEGMENT_HEADER_BYTES, encodeSegmentHeader, type SegmentHeader } from "./segment-header.ts";
import { segmentName, temporaryName } from "./segment-name.ts";

/**
 * Creates and opens a segment of `bytes` bytes. The file is written under a temporary name, synced
 * and renamed, so a file with a segment's name always has a complete header.
 *
 * The file is extended without writing zeros. Appends then do not change its size, which saves a
 * metadata update in each sync.
 */
export async function createSegment(
  fileSystem: FileSystem,
  directory: string,
  header: SegmentHeader,
  bytes: number,
): Promise<File> {
  const path = join(directory, segmentName(header.number));
  const temporaryPath = join(directory, temporaryName(header.number));
  const write = async (file: File): Promise<void> => {
    await file.write(encodeSegmentHeader(header), 0);
    await file.truncate(Math.max(bytes, SEGMENT_HEADER_BYTES));
  };
  await replaceFile(fileSystem, path, write, { temporaryPath });
  return fileSystem.open(path);
}
