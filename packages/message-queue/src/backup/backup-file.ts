/** A backup file is one full part, as in a cluster's backup. */
import { createFile, encrypts, openFile, readChunks } from "@quorate/runtime/internal";
import type { FileSystem } from "@quorate/runtime";
import { BackupRecordsError } from "@quorate/runtime/backup-records/internal";
import type { LeaderLink } from "../client/leader-link.ts";
import { hasCode, QueueError } from "../queue-error.ts";
import { parseState } from "./captured-state.ts";
import { capture, exportRecords } from "./export-queue.ts";
import { importParts } from "./import-queue.ts";
import { writePart } from "./part-records.ts";

export function backUpToFile(
  link: LeaderLink,
  fileSystem: FileSystem,
  path: string,
  plaintext: boolean,
): Promise<void> {
  const { clock, random } = link.options;
  const request = { needsPlainQueue: !plaintext && !encrypts(fileSystem) };
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield* writePart(
      exportRecords(link, parseState(await capture(link, request)), undefined),
      clock,
    );
  }
  return createFile(fileSystem, path, chunks(), random);
}

export async function restoreFromFile(
  link: LeaderLink,
  fileSystem: FileSystem,
  path: string,
): Promise<Record<string, number>> {
  await using file = await openFile(fileSystem, path, { readOnly: true });
  try {
    return await importParts(link, [() => readChunks(file)]);
  } catch (cause) {
    if (!hasCode(cause, "corrupt") && !(cause instanceof BackupRecordsError)) throw cause;
    const message = `${path} cannot be restored: ${(cause as Error).message}`;
    throw new QueueError("corrupt", message, { cause });
  }
}
