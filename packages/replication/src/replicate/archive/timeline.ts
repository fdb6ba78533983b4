/**
 * Finds the one sequence of files that leads to a state. This module does no I/O.
 *
 * Files overlap, because each node and each leader cuts its own. Some hold entries that a recovery
 * or a restore has lost. The search therefore goes back from the newest mark: the file that follows
 * such a loss starts before it, and so hides it.
 */
import { partsOf, placeOf } from "../entries/position.ts";
import { firstWhere, type IsBeyond } from "../history/record.ts";
import type { HistoryFile, Origin } from "./history-names.ts";

/** A file, of which the timeline uses the records up to `to`. */
export interface Link<File extends HistoryFile = HistoryFile> {
  readonly file: File;
  readonly to: string;
}

export class Timeline<File extends HistoryFile = HistoryFile> {
  readonly head: string;
  /** Oldest first. Records may be missing between two. */
  readonly links: readonly Link<File>[];
  /** The files with a state of this timeline, oldest first. */
  readonly states: readonly File[];
  /** The mark after which no record is missing. */
  readonly start: string;

  /** @param head The newest mark, which `origin` has reached. */
  constructor(files: readonly File[], head: string, origin: Origin) {
    const own = files.filter(({ store }) => store === origin.store).sort(byEnd);
    this.head = head;
    this.links = linksTo(head, origin.cluster, own);
    this.states = own.filter(
      ({ kind, to, cluster }) =>
        kind === "state" &&
        to <= head &&
        (cluster === origin.cluster ||
          this.linkBeyond((mark) => mark > to)?.file.from === to ||
          cluster === this.linkBeyond((mark) => mark >= to)?.file.cluster),
    );
    this.start = this.links.reduceRight(
      (start, { file, to }) => (to === start ? file.from : start),
      head,
    );
  }

  /** Returns the link with the first record beyond a cursor, unless that record is missing. */
  linkBeyond(isBeyond: IsBeyond): Link<File> | undefined {
    const link = this.links[firstWhere(this.links, ({ to }) => isBeyond(to))];
    return link && !isBeyond(link.file.from) ? link : undefined;
  }

  /** Returns the newest state that has no change after `place`. */
  stateAt(place: string): File | undefined {
    return this.states.findLast(({ to }) => placeOf(to) <= place);
  }

  /** The oldest state from which all later records are present. */
  get firstState(): File | undefined {
    return this.states.find(({ to }) => to >= this.start);
  }

  /** Whether a stored state and the records after it give the state at `head`. */
  get reachesHead(): boolean {
    const newest = this.states.at(-1)?.to;
    const replaced = this.links.findLast(
      ({ file, to }) => file.kind === "replaced" && to === file.to,
    );
    return newest !== undefined && newest >= this.start && newest >= (replaced?.to ?? "");
  }

  /** Whether no record after `from` and up to `to` is missing. */
  covers(from: string, to: string): boolean {
    for (let reached = from; reached < to;) {
      const link = this.linkBeyond((mark) => mark > reached);
      if (!link) return false;
      reached = link.to;
    }
    return true;
  }
}

function byEnd(a: HistoryFile, b: HistoryFile): number {
  return Number(a.to > b.to) - Number(a.to < b.to) || (b.distance ?? 0) - (a.distance ?? 0);
}

/** The nearer file, or else the one that starts earlier. */
function better<File extends HistoryFile>(a: File, b: File): File {
  if (a.distance !== b.distance) return (a.distance ?? 0) < (b.distance ?? 0) ? a : b;
  return b.from < a.from ? b : a;
}

function linksTo<File extends HistoryFile>(
  head: string,
  headCluster: string,
  sorted: readonly File[],
): Link<File>[] {
  const unseen = sorted.filter(({ kind }) => kind !== "state");
  const links: Link<File>[] = [];
  let covering: File[] = [];
  for (let to = head, cluster = headCluster; ;) {
    while (unseen.length > 0 && unseen.at(-1)!.to >= to) covering.unshift(unseen.pop()!);
    covering = covering.filter(({ from }) => from < to);
    const same = covering.filter((file) => file.cluster === cluster);
    // The first file of a cluster that has restored an earlier mark spans all later ones.
    const candidates =
      same.length > 0
        ? same
        : covering.filter((file) => partsOf(file.to).epoch === partsOf(to).epoch);
    if (candidates.length > 0) {
      const file = candidates.reduce(better);
      links.push({ file, to });
      ({ from: to, cluster } = file);
    } else if (unseen.length > 0) ({ to } = unseen.at(-1)!);
    else return links.toReversed();
  }
}
