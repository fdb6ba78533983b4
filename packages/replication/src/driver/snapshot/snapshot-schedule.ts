import type { Clock, Timer } from "@quorate/runtime";

/** How much the log grows between snapshots. See `NodeOptions`. */
export interface SnapshotSpacing {
  readonly snapshotAfterBytes: number;
  /** Percentage of the newest snapshot's size, like `maxSnapshotAfterPercent`. */
  readonly snapshotAfterPercent?: number;
  readonly maxSnapshotAfterPercent?: number;
}

/** The rest after a snapshot, as a multiple of its duration. */
const REST_FACTOR = 50;

/**
 * Decides when a snapshot is due. Between the two percentages, a snapshot waits for the rest that
 * follows the previous one. Time can therefore only choose a point between two sizes of the log.
 */
export class SnapshotSchedule {
  readonly #spacing: SnapshotSpacing;
  readonly #clock: Clock;
  readonly #onRested: () => void;
  #restedMs = -Infinity;
  #timer: Timer | undefined;

  /** @param onRested Called when a rest ends that has delayed a snapshot. */
  constructor(spacing: SnapshotSpacing, clock: Clock, onRested: () => void) {
    this.#spacing = spacing;
    this.#clock = clock;
    this.#onRested = onRested;
  }

  /** @param logBytes Size of the entries applied since the newest snapshot. */
  isDue(logBytes: number, snapshotBytes: number): boolean {
    const { snapshotAfterBytes, snapshotAfterPercent, maxSnapshotAfterPercent } = this.#spacing;
    const hasGrownBy = (percent = 0): boolean => 100 * logBytes >= percent * snapshotBytes;
    if (logBytes < snapshotAfterBytes || !hasGrownBy(snapshotAfterPercent)) return false;
    if (hasGrownBy(maxSnapshotAfterPercent)) return true;
    const restMs = this.#restedMs - this.#clock.now();
    if (restMs <= 0) return true;
    // If the writes stop, nothing else would shorten the log that a restart replays.
    this.#timer ??= this.#clock.setTimer(restMs, () => {
      this.#timer = undefined;
      this.#onRested();
    });
    return false;
  }

  /** Starts the rest after a snapshot that has just been written. */
  taken(startedMs: number): void {
    this.cancelTimer();
    const nowMs = this.#clock.now();
    this.#restedMs = nowMs + REST_FACTOR * (nowMs - startedMs);
  }

  cancelTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
