import type { OperatorCounts } from "../job/operator-counts.ts";
import type { SlowestSplit } from "../core/sources/source-splits.ts";
import { gateId } from "../job/restored-layers.ts";
import type { Graph } from "../graph/graph.ts";
import type { DropReport } from "../job/dropped-records.ts";

/** Metrics of one operator since the last start or restart, summed over all subtasks. */
export interface OperatorMetrics {
  /** Records received. With `isObserved: false`, only sources and sinks count them. */
  readonly recordsIn: number;
  /** Records emitted on the main output, or 0 if nothing reads it. */
  readonly recordsOut: number;
  /** Records that arrived behind the watermark, including those sent to a side output. */
  readonly lateRecords: number;
  /** Records that were skipped or became dead letters. */
  readonly failedRecords: number;
  /** The lowest watermark of all subtasks, or `-Infinity` before the first. */
  readonly watermarkMs: number;
  /** Wall-clock time minus the watermark. `NaN` before the first watermark and after the end. */
  readonly watermarkLagMs: number;
  /** For a source that is neither idle nor ended, the split that holds its watermark back. */
  readonly slowestSplit?: SlowestSplit | undefined;
  /** Bytes that a server retains for a source, such as the WAL of `postgresChanges`. */
  readonly retainedBytes?: number;
  /** Number of keys that have state. */
  readonly stateRows: number;
  /** Number of keys whose state is in memory. Without `RunOptions.state`, that is all of them. */
  readonly stateRowsInMemory: number;
  readonly timers: number;
  /**
   * Encoded size of the state restored at the last start or restart, or 0. A row counts once for
   * each layer that contains it, so this can be up to about twice the size of the state.
   */
  readonly restoredBytes: number;
  /**
   * Encoded size of the changes that the operator added to the newest checkpoint. This is not the
   * size of its whole state. It is 0 before the first checkpoint.
   */
  readonly lastLayerBytes: number;
}

/** Encoded sizes in bytes, by the ID under which checkpoints store the state. */
export interface StateBytes {
  readonly restored: ReadonlyMap<string, number>;
  readonly lastLayer: ReadonlyMap<string, number>;
}

/** Checkpoint counters since the run started. */
export interface CheckpointMetrics {
  readonly completed: number;
  readonly failed: number;
  /** ID of the newest checkpoint, or -1 before the first. */
  readonly lastId: number;
  /** Duration of the newest checkpoint, in ms. */
  readonly lastMs: number;
  /** Bytes that the newest checkpoint added. */
  readonly lastBytes: number;
}

/** The result of `PipelineRun.metrics()`. */
export interface PipelineMetrics {
  /** Metrics by operator ID. */
  readonly operators: ReadonlyMap<string, OperatorMetrics>;
  /**
   * Fraction of the time since the last start or restart that was spent under backpressure, from 0
   * to 1, in the subtask where it is highest.
   */
  readonly backpressureShare: number;
  /** Same as `backpressureShare`, for the time spent working. */
  readonly busyShare: number;
  readonly checkpoints: CheckpointMetrics;
  /** Number of restarts since the run started. */
  readonly restarts: number;
  /** Same as `PipelineRun.dropped`. */
  readonly dropped: DropReport;
}

/** The metrics that one subtask reports. */
export interface SubtaskMetrics {
  readonly operators: ReadonlyMap<string, OperatorCounts>;
  readonly retainedBytes?: ReadonlyMap<string, number | undefined>;
  /** Time spent under backpressure, including waits for sinks. */
  readonly heldMs: number;
  readonly idleMs: number;
  readonly totalMs: number;
}

export function pipelineMetrics(
  graph: Graph,
  subtasks: readonly SubtaskMetrics[],
  nowMs: number,
  stateBytes: StateBytes,
  ofRun: Pick<PipelineMetrics, "checkpoints" | "restarts" | "dropped">,
): PipelineMetrics {
  const operators = new Map<string, OperatorMetrics>();
  graph.forEach(({ id, inputs }, at) => {
    const ids = [id, ...inputs.map((_, input) => gateId(id, input))];
    const bytes = (of: ReadonlyMap<string, number>): number =>
      total(ids.map((item) => of.get(item) ?? 0));
    const counts = subtasks.flatMap((item) => item.operators.get(id) ?? []);
    const watermarkMs = Math.min(...counts.map((item) => item.watermarkMs));
    const sum = (of: (item: OperatorCounts) => number): number => total(counts.map(of));
    const retained = subtasks.flatMap((item) => item.retainedBytes?.get(id) ?? []);
    operators.set(id, {
      recordsIn: sum((item) => total(item.recordsIn)),
      recordsOut: recordsFrom(at, graph, subtasks),
      lateRecords: sum((item) => item.lateRecords),
      failedRecords: sum((item) => item.failedRecords),
      watermarkMs,
      watermarkLagMs: Number.isFinite(watermarkMs) ? nowMs - watermarkMs : Number.NaN,
      slowestSplit: slowestOf(counts),
      ...(retained.length > 0 && { retainedBytes: total(retained) }),
      stateRows: sum((item) => item.state.rows),
      stateRowsInMemory: sum((item) => item.state.rowsInMemory),
      timers: sum((item) => item.state.timers),
      restoredBytes: bytes(stateBytes.restored),
      lastLayerBytes: bytes(stateBytes.lastLayer),
    });
  });
  const share = (of: (item: SubtaskMetrics) => number): number =>
    Math.max(0, ...subtasks.map((item) => (item.totalMs > 0 ? of(item) / item.totalMs : 0)));
  return {
    operators,
    backpressureShare: share(({ heldMs }) => heldMs),
    busyShare: share(({ totalMs, heldMs, idleMs }) => totalMs - heldMs - idleMs),
    ...ofRun,
  };
}

/** Returns the slowest split of all subtasks. */
function slowestOf(counts: readonly OperatorCounts[]): SlowestSplit | undefined {
  const all = counts.flatMap(({ slowestSplit }) => slowestSplit ?? []);
  const [slowest] = all.toSorted((item, other) => item.watermarkMs - other.watermarkMs);
  const highestWatermarkMs = Math.max(...all.map((item) => item.highestWatermarkMs));
  return slowest && { ...slowest, highestWatermarkMs };
}

/** An operator's output count is the input count of any one of its readers. */
function recordsFrom(at: number, graph: Graph, subtasks: readonly SubtaskMetrics[]): number {
  for (const { id, inputs } of graph) {
    const input = inputs.findIndex(({ from, tag }) => from === at && tag === undefined);
    if (input < 0) continue;
    return total(subtasks.map(({ operators }) => operators.get(id)?.recordsIn[input] ?? 0));
  }
  return 0;
}

function total(numbers: readonly number[]): number {
  return numbers.reduce((sum, item) => sum + item, 0);
}
