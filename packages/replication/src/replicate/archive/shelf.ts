/** A place that has files of a history, and the format of those files. */
import { join } from "node:path";
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import type { File, FileSystem } from "@quorate/runtime";
import { openFile } from "@quorate/runtime/internal";
import { SnapshotFile } from "../../driver/snapshot/snapshot-file.ts";
import { ReplicationError } from "../../replication-error.ts";
import { type BackupStore, isBucket } from "../backups/backup-store.ts";
import type { HistoryRecord } from "../history/record.ts";
import { decodeValue, encodeValue } from "../state/state-codec.ts";
import { type HistoryFile, parseFiles } from "./history-names.ts";

/** This node's directory, another member's, or the location of the backups. */
export interface Shelf {
  /** Names it in messages. */
  readonly title: string;
  list(): Promise<Iterable<string>>;
  get<Result>(
    name: string,
    read: (fileSystem: Pick<FileSystem, "open">, path: string) => Promise<Result>,
  ): Promise<Result>;
}

export interface ShelvedFile extends HistoryFile {
  readonly shelf: Shelf;
}

/** The subdirectory of a node's directory, and of the location of the backups. */
export const HISTORY_DIRECTORY = "history";
const MAGIC = Buffer.from("quorate-replica-records-1");
const FASTEST = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };

/** Returns the location of the history beside the backups in `location`. */
export function historyIn(location: string): string {
  return isBucket(location)
    ? `${location.replace(/\/$/, "")}/${HISTORY_DIRECTORY}`
    : join(location, HISTORY_DIRECTORY);
}

export function shelfOf(title: string, store: BackupStore, fileSystem: FileSystem): Shelf {
  return {
    title,
    list: () => store.list(),
    get: (name, read) => store.get(name, (path) => read(fileSystem, path)),
  };
}

export async function filesOn(shelf: Shelf, distance: number): Promise<ShelvedFile[]> {
  return parseFiles(await shelf.list()).map((file) => ({ ...file, shelf, distance }));
}

export function writeRecords(file: File, records: readonly HistoryRecord[]): Promise<void> {
  const chunks = async function* (): AsyncIterable<Uint8Array> {
    yield Buffer.concat([MAGIC, zstdCompressSync(encodeValue(records), FASTEST)]);
  };
  return SnapshotFile.write(file, chunks());
}

/** @throws {ReplicationError} `damaged`, `corrupt`. */
export function readRecords(file: ShelvedFile): Promise<HistoryRecord[]> {
  return withBody(file, async (chunks) => {
    const body = Buffer.concat(await Array.fromAsync(chunks));
    if (MAGIC.equals(body.subarray(0, MAGIC.length)))
      return decodeValue(zstdDecompressSync(body.subarray(MAGIC.length))) as HistoryRecord[];
    throw new ReplicationError("corrupt", `${file.name} was written by a later release`);
  });
}

export function copyInto(target: File, source: ShelvedFile): Promise<void> {
  return withBody(source, (chunks) => SnapshotFile.write(target, chunks));
}

/** The chunks throw at their end if the checksum differs. */
function withBody<Result>(
  { shelf, name }: ShelvedFile,
  use: (chunks: AsyncIterable<Uint8Array>) => Promise<Result>,
): Promise<Result> {
  return shelf.get(name, async (fileSystem, path) => {
    await using file = await openFile(fileSystem, path, { readOnly: true });
    return await use((await SnapshotFile.open(`${name} in ${shelf.title}`, file)).read());
  });
}
