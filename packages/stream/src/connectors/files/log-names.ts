/**
 * Names never identify a file. They answer two questions that content cannot: whether a file that
 * was never seen used to be a log, and whether a last line without a line end may still grow.
 */
import { posix } from "node:path";
import { uncompressedName } from "@quorate/records/internal";

/** A date such as `20240131` or `2024-01-31`, with any time or number that follows it. */
const DATE = String.raw`\d{4}-?\d\d-?\d\d(?:[T._:-]?\d)*Z?`;
/** A date in a file's name, or in directories such as `2024/01/31`. */
const PATH_DATE = new RegExp(String.raw`${DATE}|\d{4}/\d\d/\d\d(?:/\d\d(?=/))?`, "g");
/** The date or the number of a rotation: first, last, or before the extension. */
const STAMP = new RegExp(String.raw`(?:[._-]+${DATE}|\.\d+)(?=(?:\.[a-z]+)?$)|^${DATE}[._-]+`, "i");
/** Suffixes that common tools give a file until it is complete, and that of a split's name. */
const TEMPORARY_SUFFIX =
  /(\.(te?mp|part(ial)?|filepart|inprogress|crdownload|_COPYING_))?(#\d+)*$/i;

/** Whether a writer is assumed to append to this file until it is rotated. */
export function isLogName(name: string): boolean {
  return /((^|[^a-z]|sys|mail)log|\.out|\.err)$/.test(name);
}

/**
 * Returns the names in the same directory that a file may have had before it was rotated, nearest
 * first: its own without the suffix of its compression, and without each date or number.
 */
export function earlierNames(name: string): readonly string[] {
  const directory = name.slice(0, name.lastIndexOf("/") + 1);
  const names = new Set<string>();
  let base = uncompressedName(name.slice(directory.length));
  for (; base !== "" && !names.has(directory + base); base = withoutStamp(base))
    names.add(directory + base);
  names.delete(name);
  return [...names];
}

function withoutStamp(base: string): string {
  const last = base.replace(/\.\d{1,3}$/, "");
  return last === base || /\d$/.test(last) ? base.replace(STAMP, "") : last;
}

/**
 * Whether a file that has `log` among its earlier names can be taken for a rotation of it. Beside
 * `orders.csv`, `orders.csv.1` is a rotation, but `orders-2024-01-31.csv` is another export.
 */
export function isRotationName(name: string, log: string): boolean {
  return isLogName(log) || posix.basename(name).startsWith(posix.basename(log));
}

/** Whether two names differ only in their directory, compression and rotation number. */
export function areInSeries(first: string, second: string): boolean {
  const [a, b] = [first, second].map((name) =>
    uncompressedName(posix.basename(name)).replace(/\.\d{1,3}(?=(\.log)?$)/, ""),
  );
  return a === b;
}

/** Returns the logs whose writer has not moved on to a file with a later date. */
export function liveLogs(names: Iterable<string>): ReadonlySet<string> {
  const latest = new Map<string, string>();
  for (const name of names) {
    const series = name.replaceAll(PATH_DATE, "\0");
    if (isLogName(name) && name > (latest.get(series) ?? "")) latest.set(series, name);
  }
  return new Set(latest.values());
}

/** Returns the names that a file may have had before it was rotated into its subdirectory. */
export function namesAbove(name: string): readonly string[] {
  if (!name.includes("/")) return [];
  const above = posix.dirname(posix.dirname(name));
  return earlierNames(name)
    .filter((earlier) => earlier !== uncompressedName(name))
    .map((earlier) => posix.join(above, posix.basename(earlier)));
}

/** Returns a key that a split shares with its rotated files, and with its name after an upload. */
export function familyOf(split: string): string {
  const name = split.replace(TEMPORARY_SUFFIX, "");
  const log = earlierNames(name).at(-1) ?? name;
  return isLogName(log) ? posix.basename(log) : log;
}
