/** Decides which files of a history are no longer needed. This module does no I/O. */
import { partsOf } from "../entries/position.ts";
import type { HistoryFile } from "./history-names.ts";
import type { Timeline } from "./timeline.ts";

/**
 * Returns the mark of the last state before the window. Nothing older is needed for it. If states are
 * too large to be stored, the records expire after twice the window.
 */
export function cutoffOf(
  { states, links }: Timeline,
  nowMs: number,
  keepMs: number,
): string | undefined {
  const state = states.findLast(({ to }) => partsOf(to).timeMs <= nowMs - keepMs);
  const firstKept = links.findIndex(({ to }) => partsOf(to).timeMs > nowMs - 2 * keepMs);
  const link = firstKept === -1 ? links.at(-1) : links[firstKept - 1];
  return [state, link]
    .flatMap((found) => found?.to ?? [])
    .sort()
    .at(-1);
}

export function isExpired({ kind, to }: HistoryFile, cutoff: string | undefined): boolean {
  return cutoff !== undefined && (kind === "state" ? to < cutoff : to <= cutoff);
}

/** Returns the files whose records are all in one other file. */
export function containedIn(files: readonly HistoryFile[]): HistoryFile[] {
  const segments = files.filter(({ kind }) => kind !== "state");
  const origins = Map.groupBy(segments, ({ store, cluster }) => store + cluster);
  return [...origins.values()].flatMap((group) => {
    // Each file follows all that contain it.
    group.sort((a, b) => (a.from < b.from || (a.from === b.from && a.to > b.to) ? -1 : 1));
    let reached = "";
    return group.filter(({ to }) => {
      if (to <= reached) return true;
      reached = to;
      return false;
    });
  });
}
