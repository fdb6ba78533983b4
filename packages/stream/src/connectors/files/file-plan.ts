/**
 * Decides which file is read from which position. This module does no I/O.
 *
 * | The file                                                                  | is read from  |
 * | ------------------------------------------------------------------------- | ------------- |
 * | 1. is the file of a position, and starts with the bytes that were read    | that position |
 * | 2. is a copy of a file that is read (`copyOf`, `backupOf`)                | nowhere       |
 * | 3. starts with the bytes of a position that 1 left, and succeeds its file | that position |
 * | 4. is selected                                                            | its start     |
 * | 5. was a selected log since the last scan (`Rotations.isUnseen`)          | its start     |
 */
import { posix } from "node:path";
import { uncompressedName } from "@quorate/records/internal";
import { type FilePosition, isEmpty, isLog, isSameFile, type KnownFile } from "./file-identity.ts";
import type { ListedFile } from "./file-listing.ts";
import type { ForgottenFiles } from "./forgotten-files.ts";
import type { Entry } from "./input-disk.ts";
import { earlierNames, hasHigherCounter, isLogName, isNumbered, shapeOf } from "./log-names.ts";
import { Rotations } from "./log-rotations.ts";

/** A file that is new or has changed, and how its content relates to positions and other files. */
export interface SeenFile extends ListedFile {
  readonly size: number;
  readonly isCompressed: boolean;
  /** Whether it had been rotated before the source's first start. */
  readonly isArchive: boolean;
  /** Whether its last line has no end. Determined only if one of its `logs` has changed in place. */
  readonly endsInLine: boolean;
  /** The position before its first record. */
  readonly start: FilePosition;
  /** The splits whose read bytes the file starts with. */
  readonly continues: readonly string[];
  /** Whether it is the file of a position, and was edited between the ends of the read bytes. */
  readonly isEdited: boolean;
  /** The position at its end, by each split that has been read beyond that end. */
  readonly endsWithin: ReadonlyMap<string, FilePosition>;
  /** The files that hold all of its text, and from which it may have been made. */
  readonly copyOf: readonly string[];
  /** The files that hold all of its text: its rewritten log, or rotations named in another way. */
  readonly backupOf: readonly string[];
  /** The position of the finished archive from which the file was extracted. */
  readonly extractedAt?: FilePosition;
}

export interface Changes {
  /** The splits whose files are unchanged, by file name. */
  readonly unchanged: ReadonlyMap<string, KnownFile>;
  /** The splits whose files have changed or are missing. */
  readonly loose: readonly KnownFile[];
  readonly files: readonly SeenFile[];
  readonly forgotten: ForgottenFiles;
  /** The splits whose files exist, but may be absent from `files` because they are being moved. */
  readonly moving?: ReadonlySet<string>;
}

/** A file to read from `position`. Without `known`, it needs a new split. */
export interface Assignment {
  readonly file: SeenFile;
  readonly position: FilePosition;
  readonly known?: KnownFile | undefined;
  /** Whether the file may also be a new export that repeats the known file. */
  readonly isInDoubt?: boolean | undefined;
}

export interface Plan {
  /** In the order in which a checkpoint may record them without losing a file. */
  readonly assigned: readonly Assignment[];
  /** The splits that no file continues. */
  readonly gone: readonly KnownFile[];
}

/** A file's claim to a position. The claims with the highest `rank` are granted first. */
interface Claim extends Assignment {
  readonly known: KnownFile;
  readonly rank: readonly number[];
}

/** The evidence that a file was made from a known one, weakest first. */
const EVIDENCE = { none: 0, unknown: 1, content: 2, beside: 3, name: 4, file: 5 } as const;

/** Gives each position to at most one file, and selects the other files that must be read. */
export function planFiles(changes: Changes): Plan {
  const { unchanged, loose, files } = changes;
  const names = new Set([...unchanged.keys(), ...files.map(({ name }) => name)]);
  const continued = new Map<string, Assignment>();
  const taken = new Set<KnownFile | undefined>();
  for (const { file, known, position, isInDoubt } of claims(changes, names).toSorted(byRank)) {
    if (taken.has(known) || continued.has(file.name)) continue;
    taken.add(known);
    continued.set(file.name, { ...assignment(file, position, known), isInDoubt });
  }
  const rotations = new Rotations(changes, continued);
  const wanted = files.filter(
    (file) => !continued.has(file.name) && (file.isSelected || rotations.isUnseen(file)),
  );
  const read = new Set([...unchanged.keys(), ...continued.keys(), ...wanted.map(nameOf)]);
  const isPreferred = (name: string, backup: SeenFile): boolean =>
    unchanged.has(name) ||
    // A log with identical lines also starts like its rotated files.
    (!backup.logs.includes(name) &&
      (continued.has(name) || (read.has(name) && name.length < backup.name.length)));
  const added = wanted
    .filter((file) => file.extractedAt || !file.copyOf.some((name) => read.has(name)))
    .filter((file) => !file.backupOf.some((name) => isPreferred(name, file)))
    .map((file) => assignment(file, file.extractedAt ?? file.start));
  // Only the old position of a log shows that its unselected files were rotated, so they come first.
  const assigned = rotations.markTornLines([
    ...added.filter(({ file }) => !file.isSelected),
    ...continued.values().filter((each) => !isPutAside(each, names)),
    ...added.filter(({ file }) => file.isSelected),
  ]);
  const kept = new Set(assigned.map(({ known }) => known));
  const gone = loose.filter((known) => !kept.has(known) && !changes.moving?.has(known.split));
  return { assigned, gone };
}

function claims(
  { loose, files, forgotten }: Changes,
  names: ReadonlySet<string>,
): readonly Claim[] {
  const bySplit = new Map(loose.map((known) => [known.split, known]));
  const empty = loose.filter(isEmpty);
  const emptyById = Map.groupBy(empty, ({ position }) => position.id);
  const emptyByName = Map.groupBy(empty, nameOf);
  const entries = new Map(files.map(({ name, entry }) => [name, entry]));
  /** Whether a plain copy in another directory adds nothing, and no truncation explains it. */
  const isBackup = (file: SeenFile, known: KnownFile): boolean => {
    if (file.isSelected || file.isCompressed || file.size > known.position.at) return false;
    const isElsewhere = posix.dirname(file.name) !== posix.dirname(known.name);
    return isElsewhere && !isTruncated(known, entries.get(known.name));
  };
  /** Whether the file is older than a scan that found the known export unchanged. */
  const isEarlierExport = ({ name, entry, isSelected }: SeenFile, known: KnownFile): boolean =>
    !isSelected &&
    !isLog(known) &&
    !isNumbered(name, known.name) &&
    (entry.modifiedAtMs ?? Infinity) <= forgotten.exportsUpToMs;
  const all: Claim[] = [];
  for (const file of files) {
    const { name, entry, isSelected, copyOf } = file;
    const isCopy = copyOf.length > 0;
    for (const known of file.continues.map((split) => bySplit.get(split)!)) {
      const isOwn = isSameFile(entry, known.position);
      const successor = entries.get(known.name);
      const sign = isOwn
        ? EVIDENCE.file
        : succession(file, known, names.has(known.name), successor);
      const isExtra = isCopy ? !isCompressedFrom(file, known) : isBackup(file, known);
      if (sign === EVIDENCE.none || (isExtra && !isOwn)) continue;
      if (sign === EVIDENCE.content && isEarlierExport(file, known)) continue;
      const { at, sum, id } = known.position;
      // A file that starts with two positions continues the longer one. The other is a shared header.
      const bytes = Math.max(at, sum?.bytes ?? 0);
      const isCertain = isOwn === true && id !== undefined;
      const rank = [isCertain ? 3 : 2, bytes, sign, Number(name === known.name)];
      const isInDoubt = sign === EVIDENCE.content && mayBeExport(file, known);
      all.push({ file, known, position: known.position, rank, isInDoubt });
    }
    if (isCopy) continue;
    // A log can be read further between its copying and its truncation.
    for (const [split, position] of file.endsWithin) {
      const known = bySplit.get(split)!;
      const isRelated =
        file.logs.includes(known.name) || isTruncated(known, entries.get(known.name));
      if (isRelated && !isBackup(file, known)) all.push({ file, known, position, rank: [1] });
    }
    // A position without content stays with its file, or else with its name.
    for (const known of emptyById.get(entry.id) ?? []) {
      const isFollowed = isSelected || isLog(known) || file.logs.length > 0;
      // A log that was renamed is no copy, whatever it starts with.
      const isRenamed = !known.position.isRotated && isLog(known) && file.logs.includes(known.name);
      if (isFollowed && isSameFile(entry, known.position))
        all.push({ file, known, position: file.start, rank: isRenamed ? [3, 0] : [0, 1] });
    }
    for (const known of emptyByName.get(name) ?? []) {
      if (isSelected || (known.position.isRotated && isSameFile(entry, known.position) !== false))
        all.push({ file, known, position: file.start, rank: [0, 0] });
    }
  }
  return all;
}

/** Whether neither a name nor growth shows that a copy of the known file belongs to a log. */
function mayBeExport({ isSelected, logs, size }: SeenFile, known: KnownFile): boolean {
  if (!isSelected || logs.length > 0 || known.position.isLog) return false;
  return !isLog(known) || size === known.position.at;
}

/** Whether a file replaces a rotated one, and only looks like a copy because its log repeats it. */
function isCompressedFrom(file: SeenFile, { name, position }: KnownFile): boolean {
  const wasRotated = position.isRotated === true || uncompressedName(file.name) === name;
  if (!file.isCompressed || position.isCompressed || !wasRotated) return false;
  return file.copyOf.every((other) => other !== uncompressedName(file.name));
}

/** Of two equal claims, that of the newer file wins, because the other may be an earlier backup. */
function byRank(a: Claim, b: Claim): number {
  const at = a.rank.findIndex((value, index) => value !== b.rank[index]);
  if (at >= 0) return b.rank[at]! - a.rank[at]!;
  return (b.file.entry.modifiedAtMs ?? 0) - (a.file.entry.modifiedAtMs ?? 0);
}

/** Whether the file under a known name, which no longer continues its position, is the same one. */
function isTruncated({ position }: KnownFile, successor: Entry | undefined): boolean {
  return successor !== undefined && isSameFile(successor, position) !== false;
}

/**
 * Returns the `EVIDENCE` that `file` was made from the known file. Equal content alone is none: a
 * deleted export and a later one with its rows are two files.
 *
 * @param isReplaced Whether a file has the known file's name.
 * @param successor The status of that file, unless it is unchanged.
 */
function succession(
  file: SeenFile,
  known: KnownFile,
  isReplaced: boolean,
  successor: Entry | undefined,
): number {
  const { name, entry, isCompressed } = file;
  const { createdAtMs, modifiedAtMs = createdAtMs, missingSinceMs, isRotated } = known.position;
  // The file was rewritten, restored, compressed or extracted.
  if (uncompressedName(name) === uncompressedName(known.name)) {
    const isLater = (entry.createdAtMs ?? -Infinity) > (missingSinceMs ?? Infinity);
    return isLater ? EVIDENCE.none : EVIDENCE.name;
  }
  if (file.isArchive)
    return (entry.modifiedAtMs ?? Infinity) < (modifiedAtMs ?? 0)
      ? EVIDENCE.none
      : EVIDENCE.unknown;
  // The file was rotated by copying or compressing it.
  const base = posix.basename(name);
  const knownBase = posix.basename(known.name);
  const directory = posix.dirname(name);
  const knownDirectory = posix.dirname(known.name);
  const isNear = directory === knownDirectory || posix.dirname(directory) === knownDirectory;
  const isNamed = earlierNames(base).includes(knownBase) || base.startsWith(`${knownBase}.`);
  if (isNear && isNamed && (isLog(known) || isNumbered(name, known.name)))
    return directory === knownDirectory ? EVIDENCE.beside : EVIDENCE.content;
  // A rotated file was compressed or restored under its next number.
  const isRotationOf = (log: string): boolean =>
    isLogName(log) || known.position.isLog === true || isNumbered(knownBase, log);
  // The positions of 0.3.0 do not record the compression.
  const wasPlain = uncompressedName(known.name) === known.name;
  if (hasHigherCounter(name, known.name) && earlierNames(knownBase).some(isRotationOf))
    if (isReplaced || (isCompressed && (isRotated || wasPlain))) return EVIDENCE.content;
  // A plain copy is complete before its original is replaced.
  const isEarlier = (entry.modifiedAtMs ?? -Infinity) <= (successor?.changedAtMs ?? Infinity);
  if (isNear && isNamed && (isCompressed || (isReplaced && isEarlier))) return EVIDENCE.content;
  // A log's copy can have any name, except that of the next file in a series.
  const isCopy = isCompressed ? wasPlain : isEarlier && isTruncated(known, successor);
  if (isNear && isLog(known) && isCopy && shapeOf(name) !== shapeOf(known.name))
    return EVIDENCE.content;
  // Without the identity of files, a renamed file cannot be told from an equal one.
  return isSameFile(entry, known.position) === undefined ? EVIDENCE.unknown : EVIDENCE.none;
}

/** Whether a finished file was moved out of the way, as to `orders.csv.done`, and needs no split. */
function isPutAside({ file, known, position }: Assignment, names: ReadonlySet<string>): boolean {
  if (file.isSelected || file.isCompressed || file.logs.length > 0) return false;
  return position.isEnd && !known!.position.hasOpenLine && !names.has(known!.name);
}

function assignment(file: SeenFile, from: FilePosition, known?: KnownFile): Assignment {
  const { version: _, missingSinceMs: __, hasOpenLine: ___, ...progress } = from;
  const before = known?.position;
  const { name, size, isCompressed, isSelected, entry } = file;
  const hasGrown = !isCompressed && !before?.isTorn && size > (from.decodedBytes ?? from.at);
  const isMoved = known !== undefined && known.name !== name;
  const log = before?.rotatedFrom ?? (isMoved ? known.name : isSelected ? undefined : file.logs[0]);
  // A new log can take the position of a rotated file that had only the same header.
  const rotatedFrom = log === name ? undefined : log;
  const isAppended = hasGrown && from.isEnd && from.at > 0 && !from.last && !before?.hasOpenLine;
  const position: FilePosition = {
    ...(from.at === 0 && !from.inside ? file.start : progress),
    isEnd: (from.at === 0 ? file.start : from).isEnd && !hasGrown,
    isRotated: rotatedFrom !== undefined || (before?.isRotated === true && log === undefined),
    rotatedFrom,
    isLog: before?.isLog || (isAppended && isSameFile(entry, from) !== false),
    // The time orders the files of a log, and not every compressor preserves it.
    modifiedAtMs: (isCompressed && before?.isRotated && before.modifiedAtMs) || entry.modifiedAtMs,
    ...(file.isEdited && { body: undefined }),
    isTorn: before?.isTorn,
    startsInLine: before?.startsInLine,
  };
  return { file, position, known };
}

function nameOf({ name }: { readonly name: string }): string {
  return name;
}
