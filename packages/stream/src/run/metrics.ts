import type { OperatorCounts } from "../core/operator-counts.ts";
import type { SlowestSplit } from "../core/source-splits.ts";
import { gateId } from "../core/state/restored-layers.ts";
import type { Graph } from "../graph.ts";
import type { DropReport } from "./dropped-records.ts";

/** What one operator has done since the run's last (re)start, over all subtasks. */
export interface OperatorMetrics {
  /** Counted only if the run is observed, but for sources and sinks. */
  readonly recordsIn: number;
  /** What readers of its main output were given; 0 if there are none. */
  readonly recordsOut: number;
  /** Too late for what the operator does by event time. */
  readonly lateRecords: number;
  /** Skipped, or dead letters. */
  readonly failedRecords: number;
  /** -Infinity before the first; the least of all subtasks. */
  readonly watermarkMs: number;
  /** How far it is behind the clock; NaN before the first watermark and after the last. */
  readonly watermarkLagMs: number;
  /** Of a source: what its watermark waits for. Undefined once it is idle, or has ended. */
  readonly slowestSplit?: SlowestSplit | undefined;
  /** Keys that have state. */
  readonly stateRows: number;
  /** Those of them whose state is in memory: all, without `RunOptions.state`. */
  readonly stateRowsInMemory: number;
  readonly timers: number;
  /**
   * Encoded bytes of the state that it began with at the last (re)start; 0 without any. A row is counted
   * in each layer that has it: at most about twice the state.
   */
  readonly restoredBytes: number;
  /**
   * Encoded bytes that it added to the run's newest checkpoint: of what changed since the one before,
   * not of all that it has. 0 before there is one.
   */
  readonly lastLayerBytes: number;
}

/** Encoded bytes, by the id that checkpoints have them under. */
export interface StateBytes {
  readonly restored: ReadonlyMap<string, number>;
  readonly lastLayer: ReadonlyMap<string, number>;
}

export interface CheckpointMetrics {
  readonly completed: number;
  readonly failed: number;
  /** Of the newest: -1 and 0s before there is one. */
  readonly lastId: number;
  readonly lastMs: number;
  /** What it added. */
  readonly lastBytes: number;
}

export interface PipelineMetrics {
  readonly operators: ReadonlyMap<string, OperatorMetrics>;
  /** Shares of the time since the last (re)start, 0 to 1, of the subtask that has most of it. */
  readonly backpressureShare: number;
  readonly busyShare: number;
  readonly checkpoints: CheckpointMetrics;
  /** Number of restarts since the run started. */
  readonly restarts: number;
  /** Same as `PipelineRun.dropped`. */
  readonly dropped: DropReport;
}

/** What a subtask tells of itself. */
export interface SubtaskMetrics {
  readonly operators: ReadonlyMap<string, OperatorCounts>;
  readonly heldMs: number;
  readonly idleMs: number;
  readonly totalMs: number;
}

export function pipelineMetrics(
  graph: Graph,
  subtasks: readonly SubtaskMetrics[],
  nowMs: number,
  stateBytes: StateBytes,
  rest: Pick<PipelineMetrics, "checkpoints" | "restarts" | "dropped">,
): PipelineMetrics {
  const operators = new Map<string, OperatorMetrics>();
  graph.forEach(({ id, inputs }, at) => {
    const ids = [id, ...inputs.map((_, input) => gateId(id, input))];
    const bytes = (of: ReadonlyMap<string, number>): number =>
      total(ids.map((one) => of.get(one) ?? 0));
    const counts = subtasks.flatMap((one) => one.operators.get(id) ?? []);
    const watermarkMs = Math.min(...counts.map((one) => one.watermarkMs));
    const sum = (of: (one: OperatorCounts) => number): number => total(counts.map(of));
    operators.set(id, {
      recordsIn: sum((one) => total(one.recordsIn)),
      recordsOut: recordsFrom(at, graph, subtasks),
      lateRecords: sum((one) => one.lateRecords),
      failedRecords: sum((one) => one.failedRecords),
      watermarkMs,
      watermarkLagMs: Number.isFinite(watermarkMs) ? nowMs - watermarkMs : Number.NaN,
      slowestSplit: slowestOf(counts),
      stateRows: sum((one) => one.state.rows),
      stateRowsInMemory: sum((one) => one.state.rowsInMemory),
      timers: sum((one) => one.state.timers),
      restoredBytes: bytes(stateBytes.restored),
      lastLayerBytes: bytes(stateBytes.lastLayer),
    });
  });
  const share = (of: (one: SubtaskMetrics) => number): number =>
    Math.max(0, ...subtasks.map((one) => (one.totalMs > 0 ? of(one) / one.totalMs : 0)));
  return {
    operators,
    backpressureShare: share(({ heldMs }) => heldMs),
    busyShare: share(({ totalMs, heldMs, idleMs }) => totalMs - heldMs - idleMs),
    ...rest,
  };
}

/** Of all subtasks. */
function slowestOf(counts: readonly OperatorCounts[]): SlowestSplit | undefined {
  const all = counts.flatMap(({ slowestSplit }) => slowestSplit ?? []);
  const [slowest] = all.toSorted((one, other) => one.watermarkMs - other.watermarkMs);
  const highestWatermarkMs = Math.max(...all.map((one) => one.highestWatermarkMs));
  return slowest && { ...slowest, highestWatermarkMs };
}

/** What an operator put out is what came to any one of those that it feeds. */
function recordsFrom(at: number, graph: Graph, subtasks: readonly SubtaskMetrics[]): number {
  for (const { id, inputs } of graph) {
    const input = inputs.findIndex(({ from, tag }) => from === at && tag === undefined);
    if (input < 0) continue;
    return total(subtasks.map(({ operators }) => operators.get(id)?.recordsIn[input] ?? 0));
  }
  return 0;
}

function total(numbers: readonly number[]): number {
  return numbers.reduce((sum, one) => sum + one, 0);
}
