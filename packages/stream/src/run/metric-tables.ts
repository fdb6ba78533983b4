// The names and help texts under which `renderMetrics` writes a run's metrics.
import type { MetricTable, MetricWriter } from "@quorate/runtime/metrics/internal";
import { DROP_KINDS, type DropReport } from "../job/dropped-records.ts";
import type { CheckpointMetrics, OperatorMetrics, PipelineMetrics } from "./metrics.ts";

const RUN: MetricTable<PipelineMetrics> = {
  backpressureShare: ["gauge", "Fraction of the time since the last restart under backpressure."],
  busyShare: ["gauge", "Fraction of the time since the last restart that was spent working."],
  restarts: ["counter", "Restarts after a failure."],
};

const CHECKPOINTS: MetricTable<CheckpointMetrics> = {
  completed: ["counter", "Checkpoints that were stored and committed."],
  failed: ["counter", "Checkpoints that could not be stored."],
  lastId: ["gauge", "ID of the newest checkpoint, or -1."],
  lastMs: ["gauge", "Duration of the newest checkpoint."],
  lastBytes: ["gauge", "Bytes that the newest checkpoint added."],
};

const OPERATOR: MetricTable<Partial<OperatorMetrics>> = {
  recordsIn: ["counter", "Records received."],
  recordsOut: ["counter", "Records emitted on the main output."],
  lateRecords: ["counter", "Records that arrived behind the watermark."],
  failedRecords: ["counter", "Records that were skipped or became dead letters."],
  watermarkMs: ["gauge", "The lowest watermark of all subtasks."],
  watermarkLagMs: ["gauge", "Wall-clock time minus the watermark."],
  retainedBytes: ["gauge", "Bytes that a server retains for a source, such as WAL."],
  stateRows: ["gauge", "Keys that have state."],
  stateRowsInMemory: ["gauge", "Keys whose state is in memory."],
  timers: ["gauge", "Pending timers."],
  restoredBytes: ["gauge", "Size of the state restored at the last start or restart."],
  lastLayerBytes: ["gauge", "Size of the operator's changes in the newest checkpoint."],
};

const DROPPED: MetricTable<{ droppedRecords: number }> = {
  droppedRecords: ["counter", "Records that were dropped, up to the last checkpoint."],
};

export function writePipelineMetrics(writer: MetricWriter, metrics: PipelineMetrics): void {
  writer.table("quorate_stream", RUN, metrics);
  writer.table("quorate_stream_checkpoints", CHECKPOINTS, metrics.checkpoints);
  writeDropped(writer, metrics.dropped);
  for (const [operator, all] of metrics.operators) {
    // An operator without a watermark gets no series, so that it does not distort a maximum.
    const { watermarkMs, watermarkLagMs: _, ...untimed } = all;
    const shown = Number.isFinite(watermarkMs) ? all : untimed;
    writer.table("quorate_stream_operator", OPERATOR, shown, { operator });
  }
}

export function writeDropped(writer: MetricWriter, dropped: DropReport): void {
  for (const reason of DROP_KINDS)
    writer.table("quorate_stream", DROPPED, { droppedRecords: dropped[reason] }, { reason });
}
