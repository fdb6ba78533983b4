import { checkTime } from "../../base/check-values.ts";
import { findNear } from "../state/find-near.ts";
import type { KeyedRows } from "../state/keyed-rows.ts";
import type { Namespace } from "../state/key-timer.ts";
import { SortedWindows } from "./sorted-windows.ts";
import { overlaps, type Window } from "./window.ts";

/** The stored state of one window of one key. */
export interface Pane<Acc> extends Window {
  startMs: number;
  endMs: number;
  accumulator: Acc | undefined;
  /** Number of records since the last purge. */
  count: number;
  /**
   * The namespace of the pane's timers, which is `startMs` by default. It is set when a window with
   * another size, from an earlier program version, has the same start.
   */
  namespace?: string;
}

/** A key with more panes than this gets an index instead of a linear scan. */
const MAX_SCANNED = 64;

/**
 * The open windows of the current key, stored as a list in its row. Long lists are indexed for
 * constant-time lookup, and those of merging windows also by time.
 */
export class Panes<Acc> {
  readonly #rows: KeyedRows<unknown>;
  readonly #slot: number;
  /** For each long list, the position of each pane by namespace. Built on first use. */
  readonly #indexes = new WeakMap<readonly Pane<Acc>[], Map<Namespace, number>>();
  readonly #sorted = new WeakMap<readonly Pane<Acc>[], SortedWindows<Pane<Acc>>>();
  /** The position of the last pane that a scan found. */
  #foundAt = 0;

  constructor(rows: KeyedRows<unknown>, maySplit: boolean) {
    this.#rows = rows;
    this.#slot = rows.declare("panes", maySplit ? "panes" : undefined);
  }

  get all(): readonly Pane<Acc>[] {
    return this.#list ?? [];
  }

  /** Returns the pane whose timers have this namespace. */
  at(namespace: Namespace): Pane<Acc> | undefined {
    const panes = this.all;
    if (panes.length > MAX_SCANNED) return panes[this.#indexOf(panes).get(namespace) ?? -1];
    for (const pane of panes) if (namespaceOf(pane) === namespace) return pane;
    return undefined;
  }

  of(window: Window): Pane<Acc> | undefined {
    const { startMs, endMs } = window;
    const panes = this.all;
    if (panes.length > MAX_SCANNED) {
      const pane = this.at(startMs);
      return pane?.endMs === endMs ? pane : this.at(rangeNamespace(window));
    }
    const at = findNear(
      panes,
      this.#foundAt,
      (pane) => pane.startMs === startMs && pane.endMs === endMs,
    );
    if (at < 0) return undefined;
    this.#foundAt = at;
    return panes[at];
  }

  /** Only for merging windows, whose panes never overlap each other. */
  overlapping(window: Window): readonly Pane<Acc>[] {
    const panes = this.all;
    if (panes.length <= MAX_SCANNED) return panes.filter((pane) => overlaps(pane, window));
    let sorted = this.#sorted.get(panes);
    if (!sorted) {
      this.#sorted.set(panes, (sorted = new SortedWindows()));
      for (const pane of panes) sorted.add(pane);
    }
    return sorted.overlapping(window);
  }

  /** Gives a merging window an earlier start, which is also its namespace. */
  moveStart(pane: Pane<Acc>, startMs: number): void {
    const index = this.#indexes.get(this.all);
    index?.set(startMs, index.get(pane.startMs)!).delete(pane.startMs);
    pane.startMs = startMs;
  }

  add({ startMs, endMs }: Window, accumulator: Acc | undefined, count: number): Pane<Acc> {
    checkTime("a window's start", startMs);
    checkTime("a window's end", endMs);
    const pane: Pane<Acc> = { startMs, endMs, accumulator, count };
    const panes = this.#list;
    if (!panes) {
      this.#rows.put(this.#slot, [pane]);
      return pane;
    }
    if (this.at(startMs)) pane.namespace = rangeNamespace(pane);
    const place = panes.push(pane) - 1;
    if (place > MAX_SCANNED) {
      this.#indexes.get(panes)?.set(namespaceOf(pane), place);
      this.#sorted.get(panes)?.add(pane);
    }
    this.#rows.touch();
    return pane;
  }

  /** Returns false if the pane was already removed. */
  remove(pane: Pane<Acc>): boolean {
    const panes = this.#list ?? [];
    const isRemoved =
      panes.length > MAX_SCANNED ? this.#swapOut(panes, pane) : removeItem(panes, pane);
    if (!isRemoved) return false;
    if (panes.length === 0) this.#rows.put(this.#slot, undefined);
    else this.#rows.touch();
    return true;
  }

  get #list(): Pane<Acc>[] | undefined {
    return this.#rows.row?.slots[this.#slot] as Pane<Acc>[] | undefined;
  }

  /** Removes a pane in constant time by moving the last one into its position. */
  #swapOut(panes: Pane<Acc>[], pane: Pane<Acc>): boolean {
    const index = this.#indexOf(panes);
    const place = index.get(namespaceOf(pane));
    if (place === undefined || panes[place] !== pane) return false;
    const last = panes.pop() as Pane<Acc>;
    if (last !== pane) {
      panes[place] = last;
      index.set(namespaceOf(last), place);
    }
    index.delete(namespaceOf(pane));
    this.#sorted.get(panes)?.remove(pane);
    if (panes.length > MAX_SCANNED) return true;
    this.#indexes.delete(panes);
    this.#sorted.delete(panes);
    return true;
  }

  #indexOf(panes: readonly Pane<Acc>[]): Map<Namespace, number> {
    let index = this.#indexes.get(panes);
    if (!index) {
      index = new Map(panes.map((pane, place) => [namespaceOf(pane), place]));
      this.#indexes.set(panes, index);
    }
    return index;
  }
}

export function namespaceOf({ namespace, startMs }: Pane<unknown>): Namespace {
  return namespace ?? startMs;
}

/** The namespace for a window that has the same start as another. */
function rangeNamespace({ startMs, endMs }: Window): string {
  return `${startMs} to ${endMs}`;
}

function removeItem<T>(list: T[], item: T): boolean {
  const at = list.indexOf(item);
  if (at >= 0) list.splice(at, 1);
  return at >= 0;
}
