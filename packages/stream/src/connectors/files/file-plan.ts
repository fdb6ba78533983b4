/** Decides which file continues which position. This module does no I/O. */
import { posix } from "node:path";
import type { FilePosition } from "./file-identity.ts";
import type { Entry } from "./input-disk.ts";
import { areInSeries, earlierNames, isLogName } from "./log-names.ts";

/** A split and its position. */
export interface KnownFile {
  readonly split: string;
  /** The name under which the file was last seen. */
  readonly name: string;
  readonly position: FilePosition;
}

/** A file that is new or has changed, and how its content relates to positions and other files. */
export interface SeenFile {
  readonly name: string;
  readonly entry: Entry;
  readonly size: number;
  readonly isCompressed: boolean;
  readonly isSelected: boolean;
  /** The selected logs that the file is named after. */
  readonly logs: readonly string[];
  /** Whether it had been rotated before the source's first start. */
  readonly isArchive: boolean;
  /** The position before its first record. */
  readonly start: FilePosition;
  /** The splits whose read bytes the file starts with. */
  readonly continues: readonly string[];
  /** The position at its end, by each split that has been read beyond that end. */
  readonly endsWithin: ReadonlyMap<string, FilePosition>;
  /** The files that hold all of its text, and are read in its place. */
  readonly copyOf: readonly string[];
}

export interface Changes {
  /** The splits whose files are unchanged, by file name. */
  readonly unchanged: ReadonlyMap<string, KnownFile>;
  /** The splits whose files have changed or are missing. */
  readonly loose: readonly KnownFile[];
  readonly files: readonly SeenFile[];
  /** The splits whose files exist, but may be absent from `files` because they are being moved. */
  readonly moving?: ReadonlySet<string>;
}

/** A file to read from `position`. Without `known`, it needs a new split. */
export interface Assignment {
  readonly file: SeenFile;
  readonly position: FilePosition;
  readonly known?: KnownFile;
}

export interface Plan {
  /** In the order in which a checkpoint may record them without losing a file. */
  readonly assigned: readonly Assignment[];
  /** The splits that no file continues. */
  readonly gone: readonly KnownFile[];
}

/** Gives each position to at most one file, and selects the other files that must be read. */
export function planFiles(changes: Changes): Plan {
  const { unchanged, loose, files } = changes;
  const names = new Set([...unchanged.keys(), ...files.map(({ name }) => name)]);
  const continued = continuations(changes, names);
  const isRotated = rotationTest(changes, continued, names);
  // A position without content identifies nothing, so it stays with its name.
  const empty = new Map(loose.filter(isEmpty).map((known) => [known.name, known]));
  const emptyById = new Map(empty.values().map((known) => [known.position.id, known]));
  const isWanted = (file: SeenFile): boolean =>
    file.isSelected ||
    wasEmptyLog(file, emptyById.get(file.entry.id)) ||
    empty.get(file.name)?.position.isRotated === true ||
    (!file.isArchive && file.logs.some((log) => isRotated(log, file)));
  const wanted = files.filter((file) => !continued.has(file.name) && isWanted(file));
  const read = new Set([
    ...unchanged.keys(),
    ...continued.keys(),
    ...wanted.map(({ name }) => name),
  ]);
  const added = wanted
    .filter(({ copyOf, isSelected }) => !copyOf.some((name) => read.has(name) || !isSelected))
    .map((file) => assignment(file, file.start, empty.get(file.name)));
  // Only the old position of a log shows that its unselected files were rotated, so they come first.
  const assigned = [
    ...added.filter(({ file }) => !file.isSelected),
    ...continued.values().filter((each) => !isPutAside(each, names)),
    ...added.filter(({ file }) => file.isSelected),
  ];
  const taken = new Set(assigned.map(({ known }) => known));
  return {
    assigned,
    gone: loose.filter((known) => !taken.has(known) && !changes.moving?.has(known.split)),
  };
}

/** Returns the files that take over a position, by name. */
function continuations(
  { loose, files }: Changes,
  names: ReadonlySet<string>,
): ReadonlyMap<string, Assignment> {
  const bySplit = new Map(loose.map((known) => [known.split, known]));
  const byName = new Map(loose.map((known) => [known.name, known]));
  const pairs = files
    .flatMap((file) => file.continues.map((split) => ({ file, known: bySplit.get(split)! })))
    .filter(({ file, known }) => !onlyStartsAlike(file, known, names, byName.get(file.name)))
    // A file that starts with two positions continues the longer one. The other is a shared header.
    .toSorted((a, b) => knownBytes(b.known) - knownBytes(a.known) || likeness(b) - likeness(a))
    .map(({ file, known }) => ({ file, known, position: known.position }));
  // A log can be read further between its copying and its truncation.
  const shorterCopies = files.flatMap((file) =>
    [...file.endsWithin].map(([split, position]) => ({
      file,
      known: bySplit.get(split)!,
      position,
    })),
  );
  const continued = new Map<string, Assignment>();
  const taken = new Set<KnownFile>();
  for (const { file, known, position } of [...pairs, ...shorterCopies]) {
    if (taken.has(known) || continued.has(file.name)) continue;
    taken.add(known);
    continued.set(file.name, assignment(file, position, known));
  }
  return continued;
}

/**
 * Whether a file that starts with a position is still not the one that was read. A file that was
 * deleted, and a later one with its content, are two files.
 *
 * @param own The split that was last seen under the file's name.
 */
function onlyStartsAlike(
  file: SeenFile,
  known: KnownFile,
  names: ReadonlySet<string>,
  own: KnownFile | undefined,
): boolean {
  const { createdAtMs = -Infinity, modifiedAtMs = Infinity } = file.entry;
  const { createdAtMs: sinceMs, missingSinceMs } = known.position;
  if (file.isArchive) return modifiedAtMs < (sinceMs ?? -Infinity);
  // The rest of a copy is read from its original.
  if (file.copyOf.length > 0 && file.start.sum!.bytes > knownBytes(known)) return true;
  if (mayBeMadeFrom(file, known, names)) return false;
  if (file.name === known.name) return createdAtMs > (missingSinceMs ?? Infinity);
  // Only renaming can have given the file an unrelated name, and that retains its creation time.
  const isUnrelated = !file.isSelected && file.logs.length === 0;
  if (isUnrelated && createdAtMs < (sinceMs ?? -Infinity)) return true;
  return isSameInode(file, own) || createdAtMs > (missingSinceMs ?? sinceMs ?? Infinity);
}

function isConverted(file: SeenFile, known: KnownFile): boolean {
  return file.isCompressed !== (known.position.isCompressed ?? false);
}

/** An inode's number is reused, so its creation time must be equal too. */
function isSameInode({ entry }: SeenFile, known: KnownFile | undefined): boolean {
  if (!known || entry.createdAtMs === undefined) return false;
  return entry.id === known.position.id && entry.createdAtMs === known.position.createdAtMs;
}

/** Whether compressing, extracting or copying the known file may have created `file`. */
function mayBeMadeFrom(file: SeenFile, known: KnownFile, names: ReadonlySet<string>): boolean {
  if (file.logs.includes(known.name)) return true;
  const isCopied = file.name !== known.name && names.has(known.name);
  if (!isConverted(file, known) && !isCopied) return false;
  const isLog = isLogName(known.name) && earlierNames(known.name).length === 0;
  const isNamedAlike =
    areInSeries(file.name, known.name) || earlierNames(file.name).includes(known.name);
  return isLog || isNamedAlike || (!file.isSelected && file.name.startsWith(known.name));
}

/** Whether a file is a log that was empty when it was last seen, and has been renamed since. */
function wasEmptyLog(file: SeenFile, known: KnownFile | undefined): boolean {
  return isSameInode(file, known) && known!.name !== file.name && isLogName(known!.name);
}

/** Ranks the files that start with one position. */
function likeness({ file, known }: { readonly file: SeenFile; readonly known: KnownFile }): number {
  const signs = [
    !file.isArchive,
    file.entry.id === known.position.id && !isConverted(file, known),
    file.copyOf.length === 0,
    file.name === known.name,
    areInSeries(file.name, known.name) || file.logs.includes(known.name),
    posix.dirname(file.name) === posix.dirname(known.name),
  ];
  return signs.reduce((rank, sign) => 2 * rank + Number(sign), 0);
}

/** Returns a test of whether a log may have become `file` since its position was stored. */
function rotationTest(
  { unchanged, loose, files }: Changes,
  continued: ReadonlyMap<string, Assignment>,
  names: ReadonlySet<string>,
): (log: string, file: SeenFile) => boolean {
  const holders = new Map(unchanged);
  for (const [name, { known }] of continued) if (known!.name === name) holders.set(name, known!);
  // After a rotation by copying, the log still starts with a position that is only its header.
  const copied = new Set(
    files
      .filter(({ name, copyOf }) => !continued.has(name) && copyOf.length === 0)
      .flatMap((file) => file.continues),
  );
  const followed = new Set(
    [...unchanged.values(), ...loose].flatMap(({ name, position }) => [name, position.rotatedFrom]),
  );
  const directories = new Map<string | undefined, Set<string>>();
  for (const [name, { position }] of [...unchanged, ...continued])
    if (name !== position.rotatedFrom)
      directories.getOrInsert(position.rotatedFrom, new Set()).add(posix.dirname(name));
  return (log, { name, start }) => {
    // A subdirectory holds backups if the log is known to be rotated elsewhere.
    const directory = posix.dirname(name);
    const isElsewhere = directories.get(log)?.has(directory) === false;
    if (isElsewhere && directory !== posix.dirname(log)) return false;
    const holder = holders.get(log);
    // The log may also have been read beyond that header before its copy was seen.
    if (holder && isLogName(log) && haveSameFirstLine(start, holder.position)) return true;
    if (holder) return isEmpty(holder) || copied.has(holder.split);
    if (followed.has(log)) return true;
    // Without any trace of `app.log`, `app-2024-01-31.log` is a file that the options exclude.
    return isLogName(log) && (names.has(log) || !name.endsWith(posix.extname(log)));
  };
}

/** Compares at most the bytes of `FilePosition.head`. */
function haveSameFirstLine(a: FilePosition, b: FilePosition): boolean {
  const [first, second] = [a, b].map(({ head }) => /^(..)*?(0a|$)/.exec(head)![0]);
  return first === second;
}

/** Whether a finished file was moved out of the way, as to `orders.csv.done`, and needs no split. */
function isPutAside({ file, known, position }: Assignment, names: ReadonlySet<string>): boolean {
  if (file.isSelected || names.has(known!.name) || !position.isEnd || file.isCompressed)
    return false;
  return !file.logs.some((log) => isLogName(log) || log === position.rotatedFrom);
}

function assignment(file: SeenFile, from: FilePosition, known: KnownFile | undefined): Assignment {
  const {
    version: _,
    missingSinceMs: __,
    hasOpenLine: ___,
    ...progress
  } = from.at === 0 ? file.start : from;
  const hasGrown = !file.isCompressed && file.size > (from.decodedBytes ?? from.at);
  const oldName = known && known.name !== file.name ? known.name : undefined;
  // A new log can take the position of a rotated file that had only the same header.
  const isLog = file.isSelected && isLogName(file.name) && file.logs.length === 0;
  const isMoved = isSameInode(file, known) && file.name !== known!.position.rotatedFrom;
  const isRotated =
    (!isLog || isMoved) && (known?.position.isRotated || oldName !== undefined || !file.isSelected);
  const rotatedFrom =
    known?.position.rotatedFrom ?? oldName ?? (file.isSelected ? undefined : file.logs[0]);
  const position = {
    ...progress,
    isEnd: progress.isEnd && !hasGrown,
    isRotated,
    ...(rotatedFrom && { rotatedFrom }),
  };
  return { file, position, ...(known && { known }) };
}

export function isEmpty({ position }: KnownFile): boolean {
  return position.head === "";
}

/** The number of bytes by which a position identifies its file. */
function knownBytes({ position }: KnownFile): number {
  return Math.max(position.at, position.sum?.bytes ?? 0);
}
