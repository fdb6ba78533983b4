/**
 * Stream processing modeled on Apache Flink: event time, watermarks, keyed state, timers, windows,
 * and exactly-once results through checkpoints.
 *
 * @example
 * ```ts
 * import {
 *   boundedDisorder, createPipeline, fromArray, MemorySink, runForTest, tumbling,
 * } from "@quorate/stream";
 *
 * const orders = [
 *   { district: "north", cents: 1200, atMs: 1_000 },
 *   { district: "north", cents: 800, atMs: 59_000 },
 *   { district: "south", cents: 500, atMs: 61_000 },
 * ];
 * const revenue = new MemorySink<{ district: string; minute: number; cents: number }>();
 * const pipeline = createPipeline();
 * pipeline
 *   .from(fromArray(orders), { watermarks: boundedDisorder(({ atMs }) => atMs, 5_000) })
 *   .keyBy(({ district }) => district)
 *   .window(tumbling(60_000))
 *   .aggregate(
 *     { create: () => 0, add: (sum, { cents }) => sum + cents, result: (sum) => sum },
 *     (cents, { key, startMs }) => ({ district: key, minute: startMs / 60_000, cents }),
 *   )
 *   .named("revenue per minute")
 *   .to(revenue, "revenue");
 * await runForTest(pipeline);
 * console.log(revenue.committed);
 * ```
 *
 * @packageDocumentation
 */
export type { AsyncCall, AsyncMapOptions } from "./async/async-map-options.ts";
export type { CallContext } from "./async/attempt.ts";
export type { LookupCacheOptions } from "./async/lookup-cache.ts";
export type { LookupJoin } from "./async/lookup-join.ts";
export type { BroadcastConnectedStreams, BroadcastStream } from "./api/broadcast-stream.ts";
export type { ConnectedKeyedStreams, ConnectedStreams } from "./api/connected-streams.ts";
export type { RecordLocation } from "./base/record-location.ts";
export { type DeadLetter, deadLetter, type ErrorPolicy } from "./core/channels/error-policy.ts";
export type { Batch, DroppedInput } from "./core/sources/batch.ts";
export type { Aggregate } from "./core/state/aggregate.ts";
export type { Interval } from "./core/joins/interval-join.ts";
export type { TableJoinChange, TableRows } from "./core/joins/row-join.ts";
export type { TableJoinOptions, TableJoinSide } from "./core/joins/table-join.ts";
export type { TemporalJoinOptions } from "./core/joins/temporal-join.ts";
export type { DroppedRecords } from "./job/operator-counts.ts";
export { type OutputTag, outputTag } from "./core/channels/output-tag.ts";
export type {
  BroadcastProcessFactory,
  BroadcastProcessFunction,
} from "./core/operators/broadcast-process.ts";
export type { CoProcessFactory, CoProcessFunction } from "./core/operators/co-process.ts";
export type { DeduplicateOptions } from "./core/operators/deduplicate.ts";
export type { ProcessContext, TimerFunction } from "./core/operators/function-operator.ts";
export type { ProcessFactory, ProcessFunction } from "./core/operators/process.ts";
export type { Key } from "./core/state/key-groups.ts";
export type {
  AggregatingState,
  KeyedStates,
  ListState,
  MapState,
  ValueState,
} from "./core/state/states.ts";
export type { TimeToLive } from "./core/state/time-to-live.ts";
export type { TimeDomain } from "./core/state/key-timer.ts";
export {
  boundedDisorder,
  type BoundedDisorderOptions,
  noEventTime,
  punctuated,
  type WatermarkOptions,
  type WatermarkStrategy,
} from "./core/time/watermarks.ts";
export type { Ranked, TopNOptions } from "./core/operators/top-n.ts";
export {
  global,
  session,
  sliding,
  tumbling,
  type WindowAssigner,
  type WindowOptions,
} from "./core/windows/assigners.ts";
export {
  countEvictor,
  type Evictor,
  type EvictorOptions,
  timeEvictor,
  type WindowElement,
} from "./core/windows/evictors.ts";
export {
  continuousTrigger,
  countTrigger,
  eventTimeTrigger,
  everyCountTrigger,
  neverTrigger,
  processingTimeTrigger,
  type Trigger,
  type TriggerContext,
  type TriggerResult,
} from "./core/windows/triggers.ts";
export type { Window } from "./core/windows/window.ts";
export type { KeyedWindow } from "./core/windows/window-operator.ts";
export type {
  Sink,
  SinkContext,
  SinkWriter,
  Source,
  SourceContext,
  SourceReader,
} from "./graph/connector.ts";
export type { DataStream } from "./api/data-stream.ts";
export type { JoinedStreams, JoinedWindows } from "./api/joined-streams.ts";
export type { KeyedStream } from "./api/keyed-stream.ts";
export {
  fromArray,
  type FromArrayOptions,
  MemorySink,
} from "./connectors/memory/memory-connector.ts";
export { createPipeline, type FromOptions, type Pipeline } from "./api/pipeline.ts";
export type {
  CheckpointStore,
  NewCheckpoint,
  SavedCheckpoint,
} from "./checkpoint/checkpoint-store.ts";
export type { Checkpoint } from "./checkpoint/checkpoint.ts";
export { memoryCheckpoints } from "./checkpoint/memory-checkpoints.ts";
export type { Savepoint } from "./checkpoint/savepoint.ts";
export {
  savepointDirectory,
  type SavepointDirectory,
  type SavepointDirectoryOptions,
} from "./checkpoint/savepoint-directory.ts";
export { fileCheckpoints, type FileCheckpointsOptions } from "./checkpoint/file-checkpoints.ts";
export type { StateMigration } from "./core/state/migrations.ts";
export type { CheckpointLayer, StateCodec } from "./core/state/layer.ts";
export type { StateBackend } from "./core/state/state-backend.ts";
export type { DropReport, OperatorDrops } from "./job/dropped-records.ts";
export type { CheckpointMetrics, OperatorMetrics, PipelineMetrics } from "./run/metrics.ts";
export type { PipelineResults } from "./api/pipeline-results.ts";
export type { PipelineRun, RunOutcome, SavepointTarget } from "./run/pipeline-run.ts";
export {
  exponentialDelay,
  type ExponentialDelayOptions,
  fixedDelay,
  type FixedDelayOptions,
  noRestart,
  type RestartStrategy,
} from "./run/restart-strategy.ts";
export type { RunOptions } from "./run/run-options.ts";
export { runPipeline } from "./api/run-pipeline.ts";
export type { PipelineProgram } from "./threads/load-program.ts";
export { type ProgramOptions, runProgram } from "./threads/run-program.ts";
export {
  type Crash,
  runForTest,
  type TestRunOptions,
  type TestRunResult,
} from "./api/run-for-test.ts";
export { StreamError, type StreamErrorCode } from "./base/stream-error.ts";
export type { WindowedStream, WindowFunction } from "./api/windowed-stream.ts";
