/** Reads the history in a location of backups, without a cluster. */
import { emitFailure } from "@quorate/runtime/internal";
import { ReplicationError } from "../../replication-error.ts";
import { readBackup, type StoredBackup } from "../backups/backup-file.ts";
import type { BackupName } from "../backups/backup-names.ts";
import { openStore, type StoreParts } from "../backups/backup-store.ts";
import { LAST, markIn, partsOf, timeIn } from "../entries/position.ts";
import { HistoryReader } from "./history-reader.ts";
import { recordsAfter, Replay } from "./replay.ts";
import { filesOn, historyIn, shelfOf } from "./shelf.ts";

/** Opens the history of the cluster that wrote a backup. Resolves to undefined if it has none. */
export async function historyOf(
  location: string,
  { storeId: store, history: cluster }: BackupName,
  parts: StoreParts,
): Promise<HistoryReader | undefined> {
  const directory = historyIn(location);
  const shelf = shelfOf(directory, openStore(directory, parts), parts.fileSystem);
  const last = (await filesOn(shelf, 0)).findLast(
    (file) => file.store === store && file.cluster === cluster,
  );
  const reader = last && (await HistoryReader.open([shelf], last.to, { store, cluster }));
  if (reader?.failures[0]) throw new ReplicationError("unavailable", reader.failures[0]);
  return reader;
}

/**
 * Returns the newest state that a backup and the history of its cluster give.
 *
 * @throws {ReplicationError} `history-missing` or `damaged` if stored calls depend on such a file.
 */
export async function rollForward(
  location: string,
  backup: BackupName,
  parts: StoreParts,
): Promise<StoredBackup> {
  const reader = await historyOf(location, backup, parts);
  const start = await newestStored(location, backup, reader, parts);
  if (!reader || !start.mark) return start;
  const replay = new Replay(start);
  try {
    for await (const record of recordsAfter(reader, markIn(replay.place), parts.clock)) {
      if (record.replacement) break;
      replay.apply(record, LAST);
    }
  } catch (error) {
    if (!(error instanceof ReplicationError)) throw error;
    const next = reader.timeline.links.find(({ to }) => to > markIn(replay.place));
    if (!next || (error.code !== "history-missing" && error.code !== "damaged")) throw error;
    const remedy =
      "Restore that from a copy or, to give up all later calls, move " +
      `${next.file.name} and the files after it out of ${historyIn(location)}`;
    throw new ReplicationError(error.code, `${error.message}. ${remedy}`);
  }
  // The cluster was lost before it had stored the state of a migration or a restore.
  const { head } = reader.timeline;
  if (markIn(replay.place) < head) {
    const reached = `the state of ${timeIn(replay.place)}`;
    const message = `${location} gives only ${reached}. Its calls up to ${timeIn(head)} lack a file that they depend on`;
    emitFailure("QUORATE_BACKUP_FAILED", message);
  }
  return replay.result;
}

async function newestStored(
  location: string,
  { name, history }: BackupName,
  reader: HistoryReader | undefined,
  parts: StoreParts,
): Promise<StoredBackup> {
  const file = reader?.timeline.states.findLast(({ cluster }) => cluster === history);
  const backup = await openStore(location, parts).get(name, (path) =>
    readBackup(parts.fileSystem, path),
  );
  // A backup of release 0.3.0 has no mark, but both have an index in the same log.
  const isLater = file && partsOf(file.to).index >= backup.index!;
  return isLater ? file.shelf.get(file.name, readBackup) : backup;
}
