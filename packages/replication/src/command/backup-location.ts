/** Reads what `--backup` names, without a cluster. */
import { mkdtempDisposable, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock, systemFileSystem, systemRandom } from "@quorate/runtime";
import type { HistoryReader } from "../replicate/archive/history-reader.ts";
import { historyOf, rollForward } from "../replicate/archive/roll-forward.ts";
import { readBackup, type StoredBackup } from "../replicate/backups/backup-file.ts";
import { type BackupName, parseNames } from "../replicate/backups/backup-names.ts";
import { isBucket, openStore, type StoreParts } from "../replicate/backups/backup-store.ts";
import { newestBackup } from "../replicate/backups/location.ts";
import { OperatorError } from "../replicate/operator/protocol.ts";

/** Returns the state in a file, or the one that a new cluster would restore from a location. */
export async function newestIn(source: string): Promise<StoredBackup> {
  if (await isFile(source)) return readBackup(systemFileSystem, source);
  return withNewest(source, (backup, parts) => rollForward(source, backup, parts));
}

export async function withHistoryIn<Result>(
  location: string,
  use: (reader: HistoryReader) => Promise<Result>,
): Promise<Result> {
  if (await isFile(location))
    throw new OperatorError(
      "not-found",
      `${location} is one backup; pass its location for the history`,
    );
  return withNewest(location, async (backup, parts) => {
    const reader = await historyOf(location, backup, parts);
    if (!reader)
      throw new OperatorError("not-found", `${location} has no history of its newest backup`);
    return use(reader);
  });
}

async function isFile(source: string): Promise<boolean> {
  return !isBucket(source) && !(await stat(source)).isDirectory();
}

async function withNewest<Result>(
  location: string,
  use: (backup: BackupName, parts: StoreParts) => Promise<Result>,
): Promise<Result> {
  await using downloads = await mkdtempDisposable(join(tmpdir(), "quorate-replicate-"));
  const parts = {
    fileSystem: systemFileSystem,
    directory: downloads.path,
    clock: systemClock,
    random: systemRandom,
    signal: new AbortController().signal,
  };
  const name = newestBackup(await openStore(location, parts).list());
  if (name === undefined) throw new OperatorError("not-found", `${location} has no backup`);
  return await use(parseNames([name])[0]!, parts);
}
