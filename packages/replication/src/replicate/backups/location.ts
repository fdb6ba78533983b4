/** Decides from the names in a location which history it belongs to. */
import { ReplicationError } from "../../replication-error.ts";
import { type BackupName, type Mark, parseMarks, parseNames } from "./backup-names.ts";

export interface Location {
  /** The backups that are not a copy's, oldest first. */
  readonly backups: readonly BackupName[];
  /** The marks of the relation `follows`, without those of copies. */
  readonly successions: readonly Mark[];
  readonly copies: readonly Mark[];
  /** The pairs that have a mark or interleaved backups, and of which neither is a copy. */
  readonly rivals: readonly Mark[];
}

export function readLocation(names: readonly string[]): Location {
  const all = parseMarks(names);
  const copies = all.filter(({ relation }) => relation === "copies");
  const isCopy = (history: string): boolean => copies.some((mark) => mark.history === history);
  const marks = all.filter(({ history, other }) => !isCopy(history) && !isCopy(other));
  const backups = parseNames(names).filter(({ history }) => !isCopy(history));
  const successions = marks.filter(({ relation }) => relation === "follows");
  const rivals = marks.filter(({ relation }) => relation === "rivals");
  return { backups, successions, copies, rivals: [...rivals, ...interleaved(backups)] };
}

function* interleaved(backups: readonly BackupName[]): Iterable<Mark> {
  const seen = new Set<string>();
  for (const [at, { history, sequence }] of backups.entries()) {
    const previous = backups[at - 1];
    const overlaps = seen.has(history) || previous?.sequence === sequence;
    if (overlaps && previous!.history !== history) yield rivalry(history, previous!.history);
    seen.add(history);
  }
}

/** Both sides get the same mark. */
function rivalry(a: string, b: string): Mark {
  return { history: a < b ? a : b, relation: "rivals", other: a < b ? b : a };
}

/** Returns the histories that have declared that they follow `own`. */
export function successorsOf({ successions }: Location, own: string): string[] {
  return successions.filter(({ other }) => other === own).map(({ history }) => history);
}

/** Returns the marks that the running history `own` must ensure before it writes or deletes. */
export function marksOf(location: Location, own: string): Mark[] {
  const { backups, rivals } = location;
  const later = successorsOf(location, own);
  const ownNewest = backups.findLastIndex(({ history }) => history === own);
  const others = [...new Set(backups.slice(ownNewest + 1).map(({ history }) => history))];
  if (ownNewest === -1 && later.length === 0)
    return others.map((other) => ({ history: own, relation: "follows", other }));
  return [...rivals, ...[...later, ...others].map((other) => rivalry(own, other))];
}

/** Returns the backup to restore, if there is any. Throws if two histories have a claim to it. */
export function newestBackup(names: readonly string[]): string | undefined {
  const { backups, rivals } = readLocation(names);
  const newest = new Map(backups.map(({ history, name }) => [history, name]));
  if (rivals.length === 0 || newest.size < 2) return backups.at(-1)?.name;
  throw new ReplicationError(
    "invalid-option",
    `clusters that ran at the same time have written ${[...newest.values()].join(" and ")}. ` +
      "Name the right file in restoreFrom",
  );
}

export function describeConflict({ rivals, copies }: Location, own: string): string | undefined {
  const mark = copies.find(({ history }) => history === own) ?? rivals[0] ?? copies[0];
  if (!mark) return undefined;
  const { history, relation, other } = mark;
  const conflict =
    relation === "copies"
      ? `the history ${history} is a copy of ${other}, so it writes no backups and is not restored`
      : `the histories ${history} and ${other} have both written, so a restore must name its file`;
  return (
    `${conflict}. This cluster has the history ${own}. Stop the cluster that does not belong ` +
    "there or give it another location, and move away all files with its history in their names"
  );
}
