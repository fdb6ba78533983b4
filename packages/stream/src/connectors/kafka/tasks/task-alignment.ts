import type { Alignment } from "../../../run/watermark-alignment.ts";

/** A task may read this many commits ahead of the slowest one, whose reports are that old. */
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
  readonly #limitsMs = new Map<number, readonly number[]>();

  slowestMs(ownMs: number, group: number): number {
    this.#ownMs[group] = ownMs;
    let slowestMs = ownMs;
    for (const limitsMs of this.#limitsMs.values()) {
      slowestMs = Math.min(slowestMs, limitsMs[group] ?? Infinity);
    }
    return slowestMs;
  }

  /** Returns the limits to send to the other tasks, or undefined if they have not changed. */
  report(): readonly number[] | undefined {
    const beforeMs = this.#reportedMs;
    if (String(beforeMs) === String(this.#ownMs)) return undefined;
    this.#reportedMs = [...this.#ownMs];
    return this.#ownMs.map((ms, group) => {
      const advanceMs = ms - (beforeMs?.[group] ?? ms);
      return Number.isFinite(advanceMs) ? ms + LEAD_COMMITS * Math.max(0, advanceMs) : ms;
    });
  }

  receive(writer: number, limitsMs: readonly number[]): void {
    this.#limitsMs.set(writer, limitsMs);
  }
}
