/**
 * Recovery has two phases. The first only reads: it verifies the log and collects the evidence for
 * every deletion. The second repairs, and runs only if the first found no corruption. DESIGN.md
 * lists the evidence that each deletion requires.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { File, FileSystem } from "@quorate/runtime";
import { openFile } from "@quorate/runtime/internal";
import { type CloseMarker, closeMarkerName, closeMarkersIn } from "./close-marker.ts";
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES, type SegmentHeader } from "./segment-header.ts";
import { segmentName, segmentNumber, temporaryName, temporaryNumber } from "./segment-name.ts";
import { SegmentScan } from "./segment-scan.ts";
import { damaged, type WalPosition } from "./wal-error.ts";

/** A report of what `openWal` checked and repaired. */
export interface WalRecovery {
  /** Number of segments read. 0 for a new log. */
  readonly segments: number;
  /** Bytes of segment headers and complete batches that were verified. */
  readonly checkedBytes: number;
  /** Bytes discarded from an unacknowledged write that a crash interrupted. 0 after a clean close. */
  readonly cutBytes: number;
  /** Location of the discarded bytes, if there were any. */
  readonly cutAt: WalPosition | undefined;
  /** Names of the deleted files: unfinished or already dropped segments, or a stale marker. */
  readonly removedFiles: readonly string[];
}

/** A log whose batches are all verified and durable. */
export interface RecoveredLog {
  readonly scan: SegmentScan;
  readonly firstSegment: number;
  /** The last segment, open for writing. */
  readonly file: File;
  readonly recovery: WalRecovery;
}

interface ScannedLog {
  readonly scan: SegmentScan;
  readonly file: File;
  readonly cutBytes: number;
}

/**
 * Verifies the whole log, truncates a torn tail and deletes leftover files. Modifies nothing if it
 * throws `damaged` or `unsupported-version`.
 *
 * @returns `undefined` if `directory` contains no log.
 */
export async function recover(
  fileSystem: FileSystem,
  directory: string,
): Promise<RecoveredLog | undefined> {
  const names = await fileSystem.list(directory);
  const present = names.map(segmentNumber).filter((number) => number !== undefined);
  const temporary = names.map(temporaryNumber).filter((number) => number !== undefined);
  // Segments are deleted oldest first, but a power cut can undo any of the deletions and so leave
  // gaps. The segments before the last gap are obsolete if the later ones hold every live record,
  // which `scanAll` verifies.
  const segments = numbersAfterLastGap(present);
  const obsolete = present.slice(0, present.length - segments.length);
  const removedFiles = [...temporary.map(temporaryName), ...obsolete.map(segmentName)];
  requireNoLaterSegment(temporary, segments.at(-1) ?? 0);
  const scanned = segments.length > 0 ? await scanAll(fileSystem, directory, segments) : undefined;
  const markers = closeMarkersIn(names);
  // Without segments a new log is created, to which an old marker must not apply.
  if (!scanned) removedFiles.push(...markers.map(closeMarkerName));
  try {
    if (scanned) requireClosedBatches(scanned.scan, markers);
    if (scanned) await requireSameLog(fileSystem, directory, obsolete, scanned.scan.firstHeader);
    for (const name of removedFiles) await fileSystem.remove(join(directory, name));
    if (scanned) await repairTail(scanned);
    // A killed process may have left file names that are only in the page cache.
    await fileSystem.syncDirectory(directory);
  } catch (error) {
    await scanned?.file.close();
    throw error;
  }
  if (!scanned) return undefined;
  const { scan, file, cutBytes } = scanned;
  const cutAt = { segment: segmentName(scan.end.segment), offset: scan.end.position };
  const recovery = {
    segments: segments.length,
    checkedBytes: scan.checkedBytes,
    cutBytes,
    cutAt: cutBytes > 0 ? cutAt : undefined,
    removedFiles,
  };
  return { scan, firstSegment: scan.firstHeader.number, file, recovery };
}

/** Returns the longest suffix of consecutive numbers. */
function numbersAfterLastGap(numbers: readonly number[]): readonly number[] {
  const gap = numbers.findLastIndex((number, at) => at > 0 && numbers[at - 1] !== number - 1);
  return numbers.slice(Math.max(0, gap));
}

/** Verifies the segments without modifying them, and leaves the last one open. */
async function scanAll(
  fileSystem: FileSystem,
  directory: string,
  numbers: readonly number[],
): Promise<ScannedLog> {
  const scan = new SegmentScan();
  let file: File | undefined;
  try {
    for (const number of numbers) {
      await file?.close();
      file = await fileSystem.open(join(directory, segmentName(number)));
      await scan.read(file, number);
    }
    assert(file, "there must be a segment to scan");
    const cutBytes = await scan.tornBytes(file);
    requireAllRecords(scan);
    return { scan, file, cutBytes };
  } catch (error) {
    await file?.close();
    throw error;
  }
}

/** A temporary segment is created only while its predecessor exists. */
function requireNoLaterSegment(temporary: readonly number[], lastSegment: number): void {
  const orphan = temporary.find((number) => number > lastSegment + 1);
  if (orphan === undefined) return;
  const at = { segment: segmentName(orphan - 1), offset: 0 };
  throw damaged(at, `the segment is missing, but ${temporaryName(orphan)} shows that it existed`);
}

/** A clean close leaves a marker file with a batch number. The log must reach that batch. */
function requireClosedBatches({ chain, end }: SegmentScan, markers: readonly CloseMarker[]): void {
  const marker = markers.find(
    ({ logId, batchNumber }) => logId === chain.logId && batchNumber > chain.batchNumber,
  );
  if (!marker) return;
  throw damaged(
    { segment: segmentName(end.segment), offset: end.position },
    `the log ends here, but the file ${closeMarkerName(marker)} shows that it was longer when it was closed`,
  );
}

function requireAllRecords({ chain: { layout }, firstHeader }: SegmentScan): void {
  if (layout.isComplete) return;
  const at = { segment: segmentName(firstHeader.number - 1), offset: 0 };
  throw damaged(at, `the segment is missing, so record ${layout.firstIndex} cannot be recovered`);
}

/**
 * The segments from `first` on hold every live record, which makes older segments obsolete only if
 * they are from the same log. Otherwise one stray file could cause the real log to be deleted.
 */
async function requireSameLog(
  fileSystem: FileSystem,
  directory: string,
  obsolete: readonly number[],
  first: SegmentHeader,
): Promise<void> {
  for (const number of obsolete) {
    const header = await readSegmentHeader(fileSystem, directory, number);
    // An ID of 0 means that the ID is unknown.
    const isSameId = first.logId === 0 || header.logId === first.logId;
    if (isSameId && header.batchNumber < first.batchNumber) continue;
    throw damaged(
      { segment: segmentName(number), offset: 0 },
      `this segment and ${segmentName(first.number)} are from different logs; move the stray files away`,
    );
  }
}

async function readSegmentHeader(
  fileSystem: FileSystem,
  directory: string,
  number: number,
): Promise<SegmentHeader> {
  await using file = await openFile(fileSystem, join(directory, segmentName(number)));
  const bytes = new Uint8Array(SEGMENT_HEADER_BYTES);
  return decodeSegmentHeader(bytes.subarray(0, await file.read(bytes, 0)), number);
}

/** Truncates the last segment after its last valid batch, and makes the rest durable. */
async function repairTail({ scan, file, cutBytes }: ScannedLog): Promise<void> {
  if (cutBytes > 0) await file.truncate(scan.end.position);
  // A killed process may have left complete batches that are only in the page cache.
  await file.sync();
  await rewriteLastBatch(scan, file);
}

/**
 * After a failed sync, a batch can be readable from the page cache although it is not on disk and
 * no later sync will write it. Only rewriting it helps. Just the last batch can be affected, since
 * a batch is written only after the previous one is durable.
 */
async function rewriteLastBatch(scan: SegmentScan, file: File): Promise<void> {
  const bytes = new Uint8Array(scan.end.position - scan.lastBatchAt);
  if (bytes.length === 0) return;
  const bytesRead = await file.read(bytes, scan.lastBatchAt);
  assert(bytesRead === bytes.length, "the last batch must be read in full before it is rewritten");
  await file.writeDurably(bytes, scan.lastBatchAt);
}
