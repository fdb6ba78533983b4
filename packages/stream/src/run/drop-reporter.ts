import { type Clock, pause } from "@quorate/runtime";
import { isPromiseLike } from "../base/is-promise-like.ts";
import { DROP_KINDS, type DropReport, dropReport } from "../job/dropped-records.ts";

/** Minimum time between two reports that only raise counts. */
const REPORT_INTERVAL_MS = 600_000;
/** Longest wait for `onDropped` at the end of a run. The callback may be waiting for that end. */
const MAX_WAIT_MS = 5_000;

/** Decides when to call `onDropped`. */
export class DropReporter {
  readonly #clock: Clock;
  readonly #onDropped: (dropped: DropReport) => unknown;
  readonly #onError: (error: unknown) => void;
  readonly #pending = new Set<Promise<unknown>>();
  #reported = dropReport([]);
  #nextAtMs = -Infinity;

  /** `onError` is called if `onDropped` throws or rejects. */
  constructor(
    clock: Clock,
    onDropped: (dropped: DropReport) => unknown,
    onError: (error: unknown) => void,
  ) {
    this.#clock = clock;
    this.#onDropped = onDropped;
    this.#onError = onError;
  }

  /**
   * Reports an operator's first drops of each kind immediately, and further ones at an interval.
   * Call it before storing the checkpoint, because nothing replays these records afterwards.
   */
  update(dropped: DropReport): void {
    if (this.#hasNewKind(dropped) || this.#clock.now() >= this.#nextAtMs) this.#report(dropped);
  }

  /** Reports the totals if they have grown, and waits for an asynchronous `onDropped`. */
  async finish(dropped: DropReport): Promise<void> {
    this.#report(dropped);
    if (this.#pending.size > 0)
      await pause(this.#clock, MAX_WAIT_MS, [], Promise.all(this.#pending));
  }

  #hasNewKind({ operators }: DropReport): boolean {
    return [...operators].some(([id, drops]) =>
      DROP_KINDS.some((kind) => drops[kind] > 0 && !this.#reported.operators.get(id)?.[kind]),
    );
  }

  #report(dropped: DropReport): void {
    if (dropped.total <= this.#reported.total && !this.#hasNewKind(dropped)) return;
    this.#reported = dropped;
    this.#nextAtMs = this.#clock.now() + REPORT_INTERVAL_MS;
    try {
      const result = this.#onDropped(dropped);
      if (!isPromiseLike(result)) return;
      const settled = Promise.resolve(result).catch(this.#onError);
      this.#pending.add(settled);
      void settled.then(() => this.#pending.delete(settled));
    } catch (error) {
      this.#onError(error);
    }
  }
}
