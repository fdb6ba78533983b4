/**
 * A clean close leaves an empty file named `closed-LOGID-BATCH`. It proves that the batches up to
 * that number were durable, even if the end of the last segment is later lost. Batch numbers only
 * increase, so an outdated marker is still true. A missing marker proves nothing.
 */
import { join } from "node:path";
import type { FileSystem } from "@quorate/runtime";

const MARKER_NAME = /^closed-(\d{1,10})-(\d{1,16})$/;

export interface CloseMarker {
  readonly logId: number;
  readonly batchNumber: number;
}

export function closeMarkerName({ logId, batchNumber }: CloseMarker): string {
  return `closed-${logId}-${batchNumber}`;
}

/** Parses the markers among the file names of a directory. */
export function closeMarkersIn(names: readonly string[]): CloseMarker[] {
  return names.flatMap((name) => {
    const match = MARKER_NAME.exec(name);
    return match ? [{ logId: Number(match[1]), batchNumber: Number(match[2]) }] : [];
  });
}

/** Replaces the directory's marker. The batches that `marker` covers must already be durable. */
export async function writeCloseMarker(
  fileSystem: FileSystem,
  directory: string,
  marker: CloseMarker,
): Promise<void> {
  const name = closeMarkerName(marker);
  const existing = closeMarkersIn(await fileSystem.list(directory)).map(closeMarkerName);
  if (existing.includes(name)) return;
  const file = await fileSystem.open(join(directory, name), { create: "new" });
  try {
    await file.sync();
  } finally {
    await file.close();
  }
  for (const outdated of existing) await fileSystem.remove(join(directory, outdated));
  await fileSystem.syncDirectory(directory);
}
