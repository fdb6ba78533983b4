import type { Alignment } from "../run/watermark-alignment.ts";

/** A task's report to the other tasks. */
export interface Limits {
  /** The event time up to which they may read, by group of sources. */
  readonly limitsMs: readonly number[];
  /** Set in a task's first report, which the others answer by repeating theirs. */
  readonly isFirst: boolean;
}

/** Commits that a task may read ahead of the slowest one. This exceeds the delay of a report. */
const LEAD_COMMITS = 3;

/**
 * Keeps tasks that work through a backlog at similar event times, so that joins and windows hold
 * only a few commits' worth of records. At each commit, a task with a backlog reports for each group
 * of sources the time that it expects to reach after `LEAD_COMMITS` more.
 */
export class TaskAlignment implements Alignment {
  readonly alignsSingleSources = true;
  /** The watermarks of this task's backlogs, now and at the last report. */
  readonly #ownMs: number[] = [];
  #reportedMs: readonly number[] | undefined;
  /** Whether another task has started and needs this one's report, even if it is unchanged. */
  #isAsked = false;
  /**
   * Each other task's latest report. Until all have reported, one may be arbitrarily far behind.
   */
  readonly #limitsMs = new Map<number, readonly number[]>();
  readonly #tasks: number;

  constructor(tasks: number) {
    this.#tasks = tasks;
  }

  slowestMs(ownMs: number, group: number): number {
    this.#ownMs[group] = ownMs;
    if (this.#limitsMs.size < this.#tasks - 1) return -Infinity;
    let slowestMs = ownMs;
    for (const limitsMs of this.#limitsMs.values()) {
      slowestMs = Math.min(slowestMs, limitsMs[group] ?? Infinity);
    }
    return slowestMs;
  }

  /** Returns undefined if the other tasks are up to date. */
  report(): Limits | undefined {
    const beforeMs = this.#reportedMs;
    if (!this.#isAsked && String(beforeMs) === String(this.#ownMs)) return undefined;
    this.#isAsked = false;
    this.#reportedMs = [...this.#ownMs];
    const limitsMs = this.#ownMs.map((ms, group) => {
      const advanceMs = ms - (beforeMs?.[group] ?? ms);
      return Number.isFinite(advanceMs) ? ms + LEAD_COMMITS * Math.max(0, advanceMs) : ms;
    });
    return { limitsMs, isFirst: !beforeMs };
  }

  receive(writer: number, { limitsMs, isFirst }: Limits): void {
    this.#limitsMs.set(writer, limitsMs);
    this.#isAsked ||= isFirst;
  }
}
