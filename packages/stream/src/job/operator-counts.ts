import type { StateSize } from "../core/operators/operator-context.ts";
import type { OperatorInput } from "../core/channels/operator-input.ts";
import type { SlowestSplit } from "../core/sources/source-splits.ts";

/** Counts of dropped records, by cause. A record that a side output receives is not dropped. */
export interface DroppedRecords {
  /** Records that arrived too late for a window or join, and that no `lateTo` output received. */
  readonly late: number;
  /** Records that a source could not decode and left out. */
  readonly invalid: number;
  /** Records on which an operator threw under `"skip"`, and dead letters that nothing reads. */
  readonly skipped: number;
}

export function sumDropped(counts: Iterable<DroppedRecords>): DroppedRecords {
  const total = { late: 0, invalid: 0, skipped: 0 };
  for (const { late, invalid, skipped } of counts) {
    total.late += late;
    total.invalid += invalid;
    total.skipped += skipped;
  }
  return total;
}

/** The counters of one operator in one subtask, since the subtask started. */
export interface OperatorCounts {
  /** Records received on each input. */
  readonly recordsIn: readonly number[];
  /** Late records, including those sent to a side output. */
  readonly lateRecords: number;
  /** Skipped records and dead letters. */
  readonly failedRecords: number;
  readonly dropped: DroppedRecords;
  /** The value of `dropped` at the last barrier. A restart replays the records after it. */
  readonly droppedAtBarrier: DroppedRecords;
  readonly watermarkMs: number;
  readonly state: StateSize;
  /** For a source, the split that holds back its watermark. */
  readonly slowestSplit?: SlowestSplit | undefined;
}

interface CountedInput extends Pick<OperatorInput<unknown>, "records" | "watermarkMs"> {
  readonly slowestSplit?: SlowestSplit | undefined;
}

/** Collects an operator's counters in plain fields, which are cheap to update for each record. */
export class OperatorCounter {
  lateRecords = 0;
  /** The watermark when the last late record arrived. */
  lateWatermarkMs: number = -Infinity;
  failedRecords = 0;
  readonly dropped: { -readonly [Cause in keyof DroppedRecords]: number } = sumDropped([]);
  /** Measures the operator's state. */
  look: () => StateSize = () => ({ rows: 0, rowsInMemory: 0, timers: 0 });
  /** The operator's inputs. Empty if the run does not count records. */
  inputs: readonly CountedInput[] = [];
  #droppedAtBarrier: DroppedRecords = sumDropped([]);

  /** `isDelivered` is true if the record went to a side output that has a reader. */
  countLate(watermarkMs: number, isDelivered: boolean): void {
    this.lateWatermarkMs = watermarkMs;
    this.lateRecords++;
    if (!isDelivered) this.dropped.late++;
  }

  /** `isDelivered` is true if the record became a dead letter that has a reader. */
  countFailed(isDelivered: boolean): void {
    this.failedRecords++;
    if (!isDelivered) this.dropped.skipped++;
  }

  /** Called when a barrier reaches the operator. */
  onBarrier(): void {
    this.#droppedAtBarrier = { ...this.dropped };
  }

  counts(): OperatorCounts {
    const { lateRecords, failedRecords, inputs } = this;
    return {
      recordsIn: inputs.map(({ records }) => records),
      lateRecords,
      failedRecords,
      dropped: { ...this.dropped },
      droppedAtBarrier: this.#droppedAtBarrier,
      // An operator's watermark is that of its slowest input.
      watermarkMs:
        inputs.length > 0 ? Math.min(...inputs.map((input) => input.watermarkMs)) : -Infinity,
      state: this.look(),
      slowestSplit: inputs[0]?.slowestSplit,
    };
  }
}
