/**
 * Checks that the Parquet files in a Delta table's directory are exactly the table's rows. The log
 * is read only for that check. See https://github.com/delta-io/delta/blob/master/PROTOCOL.md.
 */
import { posix, sep } from "node:path";
import { messageOf } from "@quorate/runtime/options/internal";
import type { TableFiles } from "../input/file-input.ts";
import type { OpenedFile } from "../disk/opened-file.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { parsePartitions } from "../output/partitioned-directories.ts";

interface Add {
  /** A URI, usually relative to the table. */
  readonly path: string;
  readonly partitionValues?: Readonly<Record<string, string | null>>;
  readonly deletionVector?: unknown;
}

interface Action {
  readonly add?: Add;
  readonly remove?: { readonly path: string };
  readonly protocol?: {
    readonly minReaderVersion: number;
    readonly readerFeatures?: readonly string[];
  };
  readonly metaData?: { readonly configuration?: Readonly<Record<string, string>> };
}

/** The table after its last commit. Paths are decoded. */
interface Snapshot extends Pick<Action, "protocol" | "metaData"> {
  readonly files: ReadonlyMap<string, Add>;
  readonly removed: ReadonlySet<string>;
}

const VERSION_DIGITS = 20;
/** Matches the paths that a listing skips. A partition column may start with "_". */
const HIDDEN = /(?:^|\/)(?:\.|_[^/=]*(?:\/|$))/;
const MAX_READER_VERSION = 3;
/** Features that do not change how rows are read. The first two are rejected where they are used. */
const READER_FEATURES: ReadonlySet<string> = new Set([
  "columnMapping",
  "deletionVectors",
  "timestampNtz",
  "v2Checkpoint",
  "vacuumProtocolCheck",
]);

/**
 * @param files The files to read, which may be a part of the table or include other files.
 * @throws {MapReduceError} `invalid-input`
 */
export async function checkDeltaTable(
  table: TableFiles,
  root: string,
  files: readonly string[],
): Promise<void> {
  try {
    const snapshot = await replayLog(table, `${root}/_delta_log`);
    checkFeatures(snapshot);
    checkFiles(table, root, files, snapshot);
  } catch (cause) {
    const message =
      `${root} is a Delta table that cannot be read as plain Parquet: ${messageOf(cause)}. ` +
      "Export it, or pass the paths of its current files";
    throw new MapReduceError("invalid-input", message, { cause });
  }
}

/** Checkpoints and compacted logs only repeat commits, so they are not read. */
async function replayLog(table: TableFiles, log: string): Promise<Snapshot> {
  const names = new Set(table.list(log));
  let lastVersion = 0;
  for (const name of names) lastVersion = Math.max(lastVersion, Number.parseInt(name, 10) || 0);
  const files = new Map<string, Add>();
  const removed = new Set<string>();
  let protocol: Action["protocol"];
  let metaData: Action["metaData"];
  for (let version = 0; version <= lastVersion; version++) {
    const name = `${String(version).padStart(VERSION_DIGITS, "0")}.json`;
    if (!names.has(name))
      throw new Error(`its log is missing ${name}, and checkpoints are not read`);
    const actions = await table.read(`${log}/${name}`, readActions);
    // Actions have no order. A commit that removes and adds one path changes its deletion vector.
    for (const { remove } of actions) {
      if (!remove) continue;
      files.delete(decodeURIComponent(remove.path));
      removed.add(decodeURIComponent(remove.path));
    }
    for (const action of actions) {
      if (action.add) files.set(decodeURIComponent(action.add.path), action.add);
      protocol = action.protocol ?? protocol;
      metaData = action.metaData ?? metaData;
    }
  }
  if (!protocol || !metaData) throw new Error("its log has no protocol or no metaData action");
  return { files, removed, protocol, metaData };
}

async function readActions(file: OpenedFile): Promise<readonly Action[]> {
  const bytes = Buffer.alloc(file.size);
  const source = file.from(0);
  for (let at = 0; at < bytes.length;) at += await source.read(bytes.subarray(at));
  const lines = bytes.toString().split("\n");
  return lines.filter((line) => line.trim() !== "").map((line) => JSON.parse(line) as Action);
}

function checkFeatures({ protocol, metaData }: Snapshot): void {
  const version = protocol?.minReaderVersion ?? 1;
  if (version > MAX_READER_VERSION) throw new Error(`it needs reader version ${version}`);
  const feature = protocol?.readerFeatures?.find((name) => !READER_FEATURES.has(name));
  if (feature !== undefined) throw new Error(`it needs the reader feature ${feature}`);
  const mapping = metaData?.configuration?.["delta.columnMapping.mode"] ?? "none";
  if (mapping !== "none")
    throw new Error("it uses column mapping, so its files have other names for columns");
}

function checkFiles(
  table: TableFiles,
  root: string,
  found: readonly string[],
  { files, removed }: Snapshot,
): void {
  const prefix = posix.join(root.replaceAll(sep, "/"), "/");
  const unread = new Set(files.keys());
  for (const file of found) {
    const normalized = posix.normalize(file.replaceAll(sep, "/"));
    if (!normalized.startsWith(prefix)) continue;
    const path = normalized.slice(prefix.length);
    const add = files.get(path);
    unread.delete(path);
    if (add) checkFile(path, add);
    else if (removed.has(path)) throw new Error(`${path} has deleted or replaced rows`);
    else throw new Error(`${path} is not in its log; a write may be in progress or have failed`);
  }
  // The caller may leave files out on purpose. A file that no listing can find is an error.
  for (const path of unread) {
    const isInside = !/^(\/|\.\.\/|[a-z][\w+.-]*:\/)/i.test(path);
    if (!isInside || !table.exists(`${root}/${path}`))
      throw new Error(`its file ${path} is not in its directory`);
    if (HIDDEN.test(path)) throw new Error(`its file ${path} has a hidden name`);
  }
}

function checkFile(path: string, { deletionVector, partitionValues = {} }: Add): void {
  if (deletionVector) throw new Error(`a deletion vector deletes rows of ${path}`);
  const inPath = parsePartitions(posix.dirname(path));
  for (const [name, value] of Object.entries(partitionValues)) {
    // The log represents a null as an empty string, too.
    if (inPath.has(name) && (inPath.get(name) ?? "") === (value ?? "")) continue;
    throw new Error(`only its log has the value of the partition column ${name} for ${path}`);
  }
}
