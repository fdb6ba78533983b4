import { posix } from "node:path";
import { uncompressedName } from "@quorate/records/internal";
import {
  type FilePosition,
  isEmpty,
  isLog,
  isSameFile,
  type KnownFile,
  MAX_STALL_MS,
} from "./file-identity.ts";
import type { Assignment, Changes, SeenFile } from "./file-plan.ts";
import { isLogName, isNumbered, isOtherInstance, shapeOf } from "./log-names.ts";

/** A log that has not been written for this long is finished. */
const MAX_PAUSE_MS = 24 * 3_600_000;
/** A writer may pause for this many times as long as it has taken to write its file. */
const PAUSE_FACTOR = 10;
/** The size of every common write buffer is a multiple of this. */
const BLOCK_BYTES = 1_024;
/** A finished file rarely has a multiple of this size, and a buffered or half-uploaded one often does. */
const PAGE_BYTES = 4_096;

/** The rotations that one scan shows, by the names of the logs. Does no I/O. */
export class Rotations {
  readonly #unchanged: Changes["unchanged"];
  readonly #forgotten: Changes["forgotten"];
  readonly #continued: ReadonlyMap<string, Assignment>;
  readonly #files: ReadonlyMap<string, SeenFile>;
  readonly #loose: ReadonlyMap<string, KnownFile>;
  /** The shapes of the names under which positions of each log were found. */
  readonly #shapes = new Map<string | undefined, Set<string>>();
  /** The shapes of the dated logs that were compressed under their own names. */
  readonly #compressed = new Set<string>();
  /** The logs of which an empty, rotated file has changed. A writer may have had it open. */
  readonly #refilled: ReadonlySet<string | undefined>;
  /** The splits that a file other than their holder starts with. */
  readonly #copied = new Set<string>();

  constructor(changes: Changes, continued: ReadonlyMap<string, Assignment>) {
    const { unchanged, loose, files, forgotten } = changes;
    this.#forgotten = forgotten;
    this.#unchanged = unchanged;
    this.#continued = continued;
    this.#files = new Map(files.map((file) => [file.name, file]));
    this.#loose = new Map(loose.map((known) => [known.name, known]));
    this.#refilled = new Set(loose.filter(isEmpty).map(({ position }) => position.rotatedFrom));
    for (const [name, { position }] of [...unchanged, ...this.#loose, ...continued]) {
      const { rotatedFrom } = position;
      if (rotatedFrom === undefined) continue;
      this.#shapes.getOrInsert(rotatedFrom, new Set()).add(shapeOf(name));
      if (uncompressedName(name) === rotatedFrom) this.#compressed.add(shapeOf(name));
    }
    for (const { name, copyOf, backupOf, continues, isArchive, isCompressed, logs } of files) {
      if (continued.has(name) || copyOf.length > 0 || isArchive) continue;
      // Renaming leaves no plain copy, so one beside a replaced log is a backup.
      const isBackupOf = (log: string): boolean =>
        backupOf.length > 0 && this.#isInPlace(log) === false;
      if (isCompressed || !logs.every(isBackupOf))
        for (const split of continues) this.#copied.add(split);
    }
  }

  /** Whether a file without a position was one of its `logs` at some time since the last scan. */
  isUnseen(file: SeenFile): boolean {
    const { name, isArchive, isCompressed, size, entry } = file;
    if (isArchive || (file.start.head === "" && (size > 0 || uncompressedName(name) !== name)))
      return false;
    const { modifiedAtMs = Infinity, bornAtMs = -Infinity } = entry;
    // A mirror gives its new files old modification times. Compressing makes an old file new.
    const writtenAtMs = isCompressed ? modifiedAtMs : Math.max(modifiedAtMs, bornAtMs);
    return file.logs.some((log) => {
      const { modifiedAtMs: sinceMs = -Infinity } = this.#loose.get(log)?.position ?? {};
      // Copying can round a modification time down to the second.
      const isRecent = writtenAtMs >= sinceMs || writtenAtMs === sinceMs - (sinceMs % 1_000);
      return isRecent && this.#mayBeRotated(log) && this.#isNameOfRotation(file, log);
    });
  }

  /**
   * Marks the two halves of each line that `copytruncate` has cut. They are not joined, because the
   * text between them may have been lost.
   */
  markTornLines(assigned: readonly Assignment[]): readonly Assignment[] {
    const logOf = ({ file, position }: Assignment): string => {
      // A file that is written in place, as `web-2.log` beside `web.log`, is a log of its own.
      const logs = this.#isInPlace(file.name) ? [] : file.logs;
      const log = logs.find((each) => this.#loose.has(each) || this.#shapes.has(each));
      return position.rotatedFrom ?? log ?? file.name;
    };
    const torn = [...this.#unchanged.values(), ...assigned].some(
      (each) => each.position.isTorn || ("file" in each && each.file.endsInLine),
    );
    if (!torn) return assigned;
    const marked = new Map<Assignment, FilePosition>();
    const earlier = Map.groupBy(this.#unchanged.values(), ({ position }) => position.rotatedFrom);
    for (const [log, group] of Map.groupBy(assigned, logOf)) {
      const known = this.#loose.get(log);
      const isCut = known && isLog(known) && this.#isInPlace(log) && this.#mayBeRotated(log);
      const timeOf = ({ file, position }: Assignment): number =>
        file.name === log ? Infinity : (position.modifiedAtMs ?? 0);
      const files = group.toSorted((a, b) => timeOf(a) - timeOf(b));
      const before = (earlier.get(log) ?? [])
        .filter((each) => !isEmpty(each))
        .map(({ position }) => position);
      for (const [at, each] of files.entries()) {
        const { file, position } = each;
        before.sort((a, b) => (a.modifiedAtMs ?? 0) - (b.modifiedAtMs ?? 0));
        const previous = before.findLast(({ modifiedAtMs = 0 }) => modifiedAtMs <= timeOf(each));
        const isNew = position.at === 0 && !position.inside;
        const isEnded = position.last || /^0[ad]/.test(files[at + 1]?.file.start.head ?? "");
        // The log itself may still complete its last line.
        const isCutCopy = isCut === true && file.name !== log;
        const isTorn = position.isTorn || (isCutCopy && file.endsInLine && !isEnded);
        const startsInLine = isNew && previous ? previous.isTorn : position.startsInLine;
        const isCopy = (isTorn || startsInLine) && file.name !== log && position.head !== "";
        marked.set(each, {
          ...position,
          isTorn,
          startsInLine,
          ...(isCopy && { rotatedFrom: log }),
        });
        if (position.head !== "") before.push(marked.get(each)!);
      }
    }
    return assigned.map((each) => ({ ...each, position: marked.get(each)! }));
  }

  #mayBeRotated(log: string): boolean {
    if (this.#refilled.has(log)) return true;
    if (this.#unchanged.has(log)) return false;
    const holder = this.#continued.get(log)?.known;
    // A log that is rotated still starts with its position if that is empty or only a header.
    return holder?.name !== log || isEmpty(holder) || this.#copied.has(holder.split);
  }

  #isNameOfRotation({ name, entry }: SeenFile, log: string): boolean {
    const shapes = this.#shapes.get(log);
    if (shapes?.has(shapeOf(name))) return true;
    const known = this.#loose.get(log);
    const isBeside = posix.dirname(name) === posix.dirname(log);
    const exists = known !== undefined || this.#files.has(log);
    if (isBeside && isNumbered(name, log)) return exists || isLogName(log);
    if (isBeside && uncompressedName(name) === log)
      return known !== undefined || this.#compressed.has(shapeOf(log));
    if (!exists || posix.basename(name) === posix.basename(log)) return false;
    // A log's rotator can be reconfigured, so an earlier shape does not exclude this one.
    if (isBeside) return (!shapes || isLogName(log)) && !isOtherInstance(name, log);
    if (shapes) return false;
    if (!known) return (entry.modifiedAtMs ?? Infinity) > this.#forgotten.droppedAtMs(log);
    // A position with content would have shown the subdirectory, unless its file is deleted.
    return isEmpty(known) || this.#continued.get(log)?.known === known;
  }

  /** Whether the file under a log's name has changed, but has not been replaced. */
  #isInPlace(log: string): boolean | undefined {
    const file = this.#files.get(log);
    const known = this.#loose.get(log);
    return file && known ? isSameFile(file.entry, known.position) : false;
  }
}

/**
 * Returns the splits to which a writer may still append: logs that have not paused for too long,
 * have not been rotated, and have no successor with a later date in its name.
 *
 * @param assigned The files that are about to be read, by name.
 */
export function liveLogs(
  files: Iterable<KnownFile>,
  assigned: ReadonlyMap<string, Assignment>,
  nowMs: number,
): ReadonlySet<string> {
  const live = new Set<string>();
  const mayGrow = (file: KnownFile): boolean =>
    isLog(file) || (assigned.get(file.name)?.file.size ?? 1) % PAGE_BYTES === 0;
  const logs = [...files].filter((file) => mayGrow(file) && !file.position.isRotated);
  for (const [shape, series] of Map.groupBy(logs, ({ name }) => shapeOf(name))) {
    let nextAtMs = -Infinity;
    for (const { split, name, position } of series.toSorted((a, b) => (a.name < b.name ? 1 : -1))) {
      const { modifiedAtMs = nowMs, createdAtMs = nowMs } = position;
      const isBuffered = (assigned.get(name)?.file.size ?? 0) % BLOCK_BYTES === 0;
      const writingMs = position.isLog || isBuffered ? Infinity : modifiedAtMs - createdAtMs;
      const pauseMs = Math.min(MAX_PAUSE_MS, Math.max(MAX_STALL_MS, PAUSE_FACTOR * writingMs));
      if (modifiedAtMs > Math.max(nextAtMs, nowMs - pauseMs)) live.add(split);
      if (shape.includes("0000")) nextAtMs = Math.max(nextAtMs, createdAtMs);
    }
  }
  return live;
}
