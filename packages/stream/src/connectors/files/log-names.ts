/** The naming rule for rotated files. A name never identifies a file; it only relates two files. */
import { posix } from "node:path";
import { uncompressedName } from "@quorate/records/internal";

/** A number with the punctuation before it. `T` and `Z` are the letters of a timestamp. */
const NUMBER = String.raw`[._:+-]+\d+(?:T\d+)?Z?(?=[._:+-]|$)`;
const NUMBERS = new RegExp(NUMBER, "g");
const LAST_NUMBER = new RegExp(`${NUMBER}(?!${NUMBER})`, "g");
const FIRST_NUMBER = /^\d+(?:T\d+)?Z?[._:+-]+/;
const COUNTERS = /(?<=\.)\d{1,3}(?!\d)/g;
const INSTANCE = /[_-]\d{1,5}(?=\.[a-z][^/]*$)/i;
/** Marks a temporary file. It is too long for the number of a rotation, and too short for a date. */
const PROCESS_ID = /\.\d{4,7}$/;
/** Suffixes that common tools give a file until it is complete, and that of a split's name. */
const TEMPORARY_SUFFIX =
  /(\.(te?mp|part(ial)?|filepart|inprogress|crdownload|_COPYING_))?(#\d+)*$/i;
/** Limits the work for a name that consists of many numbers. */
const MAX_EARLIER_NAMES = 64;

/** Whether a file counts as a log before the source has seen it grow: `app.log`, `access_log`. */
export function isLogName(name: string): boolean {
  return /(^|[^a-z])log$/.test(name);
}

/**
 * Returns the names that a rotation can have turned into `name`, nearest first. A rotation inserts
 * numbers that punctuation sets off, and may compress the file.
 */
export function earlierNames(name: string): readonly string[] {
  const directory = name.slice(0, name.lastIndexOf("/") + 1);
  const bases = new Set([uncompressedName(name.slice(directory.length))]);
  for (const base of bases) {
    if (bases.size > MAX_EARLIER_NAMES) break;
    for (const { index, 0: number } of [...base.matchAll(LAST_NUMBER)].toReversed())
      bases.add(base.slice(0, index) + base.slice(index + number.length));
    bases.add(base.replace(FIRST_NUMBER, ""));
  }
  return [...bases].map((base) => directory + base).filter((earlier) => earlier !== name);
}

/** Returns the earlier names in the directory above, from which `olddir` moves a file. */
export function namesAbove(name: string): readonly string[] {
  if (!name.includes("/")) return [];
  const above = posix.dirname(posix.dirname(name));
  return [name, ...earlierNames(name)].map((each) => posix.join(above, posix.basename(each)));
}

/**
 * Whether a rotation's numbers follow the whole name, as in `orders.csv.1`. Such a name is a rotation
 * even if the file is not known to be a log, while `orders-2024-01-31.csv` is another export.
 */
export function isNumbered(name: string, log: string): boolean {
  const base = uncompressedName(posix.basename(name));
  const logBase = posix.basename(log);
  return base !== logBase && base.startsWith(logBase) && !PROCESS_ID.test(base);
}

/** Whether a file is named like the log of another worker or port, as `app-2.log` beside `app.log`. */
export function isOtherInstance(name: string, log: string): boolean {
  const rest = name.replace(INSTANCE, "");
  // A live log is not compressed, and Log4j rotates to `app-2.log.gz`.
  return rest === log || (rest.startsWith(log) && uncompressedName(rest) !== log);
}

/** Returns the pattern that the files of one rotator share. Counters and dates differ in it. */
export function shapeOf(name: string): string {
  return uncompressedName(name).replaceAll(/\d+/g, ({ length }) => (length < 4 ? "0" : "0000"));
}

/** Whether a rotator that shifts its files can turn `before` into `name`, as `a.1` into `a.2.gz`. */
export function hasHigherCounter(name: string, before: string): boolean {
  const a = uncompressedName(name);
  const b = uncompressedName(before);
  const isAlike = a.replaceAll(COUNTERS, "0") === b.replaceAll(COUNTERS, "0");
  return isAlike && (a.length - b.length || Number(a > b)) > 0;
}

/** Returns a key that a split shares with its rotated files, and with its name after an upload. */
export function familyOf(split: string): string {
  const name = uncompressedName(split.replace(TEMPORARY_SUFFIX, ""));
  const log = posix.basename(earlierNames(name).at(-1) ?? name);
  if (isLogName(log)) return log;
  const suffix = name.slice(name.search(/[^\d._:+-][\d._:+-]*$/) + 1);
  return name.slice(0, name.length - suffix.length) + suffix.replaceAll(NUMBERS, "");
}
