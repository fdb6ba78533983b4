// Reads ZooKeeper's data as ZooKeeper does at its start: a snapshot, and the logs that follow it.
import { type FileSystem, FileSystemError } from "@quorate/runtime";
import { openFile } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { basename, dirname, join } from "node:path";
import type { Znode } from "../core/tree.ts";
import { isSnapshot, MAGIC_BYTES, parseSnapshot, type Snapshot } from "./snapshot-file.ts";
import { translate } from "./stored-tree.ts";
import { parseLog, Replay } from "./transaction-log.ts";

export interface ZooKeeperData {
  readonly nodes: ReadonlyMap<string, Znode>;
  readonly zxid: number;
  readonly warnings: readonly string[];
}

/** A file whose name has a zxid: of a log's first transaction, or the last before a snapshot began. */
interface NumberedFile {
  readonly name: string;
  readonly zxid: number;
}

const SUBDIRECTORY = "version-2";
const SNAPSHOT_NAME = /^snapshot\.([\da-f]+)(\.gz|\.snappy)?$/;
const LOG_NAME = /^log\.([\da-f]+)$/;
/** A zxid is an epoch and a counter. A new epoch starts at 0, which is not a transaction. */
const ZXIDS_PER_EPOCH = 2 ** 32;
/** Leaves room below 2^53, up to which a keeper's zxids are exact. */
const MAX_ZXID = 2 ** 52;
const READ_BYTES = 16 * 1_024 * 1_024;
const COPY_LOGS =
  "copy ZooKeeper's log.* files next to the snapshot, from dataLogDir if that is set";

/** Returns undefined if `path` is a file that is not a snapshot of ZooKeeper. */
export async function readZooKeeperData(
  fileSystem: FileSystem,
  path: string,
): Promise<ZooKeeperData | undefined> {
  const entries = await fileSystem.list(path).catch(() => undefined);
  if (!entries && !isSnapshot(await readFile(fileSystem, path, MAGIC_BYTES))) return undefined;
  let directory = entries ? path : dirname(path);
  if (entries?.includes(SUBDIRECTORY)) directory = join(path, SUBDIRECTORY);
  const names = await fileSystem.list(directory);
  const snapshots = numbered(names, SNAPSHOT_NAME);
  const logs = numbered(names, LOG_NAME);
  const read = (name: string): Promise<Buffer> => readFile(fileSystem, join(directory, name));
  const warnings: string[] = [];

  const candidates = entries ? snapshots.map(({ name }) => name).toReversed() : [basename(path)];
  const { name, tree, lastZxid } = await firstIntact(candidates, read, warnings);
  const named = snapshots.find((each) => each.name === name);
  if (!named && logs.length > 0)
    throw new Error("the logs cannot be applied unless the snapshot has its name, snapshot.ZXID");
  const startZxid = named?.zxid ?? lastZxid;
  const replayed = await replayLogs(new Replay(tree), startZxid, logs, read, warnings);
  const zxid = Math.max(startZxid, replayed);

  // ZooKeeper reached every zxid in this snapshot, and in the name of any other, even a corrupt
  // one. If the data ends before one of them, a log is missing.
  const needed = [lastZxid, ...(named ? snapshots.map((each) => each.zxid) : [])];
  const missing = needed.find((each) => each > zxid && !startsEpoch(each));
  if (missing !== undefined)
    throw new Error(
      `${name} was overtaken: the data ends at ${hex(zxid)}, but ZooKeeper reached ${hex(missing)}; ${COPY_LOGS}`,
    );
  if (logs.length === 0 || (replayed < startZxid && !startsEpoch(startZxid))) {
    const risk = `no transaction log reaches ${name}, so any later writes are missing; ${COPY_LOGS}`;
    if (entries) throw new Error(`${risk}, or name the snapshot's file to restore it alone`);
    warnings.push(risk);
  }
  if (zxid > MAX_ZXID)
    throw new Error(`the zxid ${hex(zxid)} is above a keeper's ${hex(MAX_ZXID)}`);
  const translated = translate(tree);
  return { nodes: translated.nodes, zxid, warnings: [...warnings, ...translated.warnings] };
}

/** A server that is stopped while it writes a snapshot leaves a part of one. */
async function firstIntact(
  names: readonly string[],
  read: (name: string) => Promise<Buffer>,
  warnings: string[],
): Promise<Snapshot & { readonly name: string }> {
  const problems: string[] = [];
  for (const name of names) {
    try {
      const snapshot = parseSnapshot(await read(name));
      warnings.push(...problems.map((problem) => `${problem}, so ${name} and the logs are used`));
      return { ...snapshot, name };
    } catch (error) {
      if (error instanceof FileSystemError) throw error;
      problems.push(`${name} is damaged (${messageOf(error)})`);
    }
  }
  throw new Error(problems[0] ?? "it has no snapshot; name a backup file, or ZooKeeper's dataDir");
}

/** Applies the transactions after `startZxid`. Returns the highest zxid in the logs. */
async function replayLogs(
  replay: Replay,
  startZxid: number,
  logs: readonly NumberedFile[],
  read: (name: string) => Promise<Buffer>,
  warnings: string[],
): Promise<number> {
  let highest = 0;
  const first = logs.findLastIndex(({ zxid }) => zxid <= startZxid);
  for (const { name } of logs.slice(Math.max(0, first))) {
    const bytes = await read(name);
    const onTorn = (): void =>
      void warnings.push(
        `${name} ends with an incomplete transaction after ${hex(highest)}, which is left out`,
      );
    try {
      for (const transaction of parseLog(bytes, onTorn)) {
        const { zxid } = transaction;
        const applied = Math.max(startZxid, highest);
        highest = Math.max(highest, zxid);
        if (zxid <= applied) continue;
        if (zxid !== applied + 1 && !startsEpoch(zxid - 1))
          throw new Error(
            `the transactions between ${hex(applied)} and ${hex(zxid)} are missing; ${COPY_LOGS}`,
          );
        replay.apply(transaction);
      }
    } catch (cause) {
      throw new Error(`${name}: ${messageOf(cause)}`, { cause });
    }
  }
  return highest;
}

function numbered(names: readonly string[], pattern: RegExp): NumberedFile[] {
  return names
    .map((name) => ({ name, zxid: Number.parseInt(pattern.exec(name)?.[1] ?? "", 16) }))
    .filter(({ zxid }) => !Number.isNaN(zxid))
    .toSorted((a, b) => a.zxid - b.zxid);
}

async function readFile(
  fileSystem: FileSystem,
  path: string,
  maxBytes = Infinity,
): Promise<Buffer> {
  await using file = await openFile(fileSystem, path, { readOnly: true });
  const bytes = Buffer.alloc(Math.min(await file.size(), maxBytes));
  for (let at = 0; at < bytes.length; at += READ_BYTES)
    await file.read(bytes.subarray(at, at + READ_BYTES), at);
  return bytes;
}

function startsEpoch(zxid: number): boolean {
  return zxid % ZXIDS_PER_EPOCH === 0;
}

function hex(zxid: number): string {
  return `0x${zxid.toString(16)}`;
}
