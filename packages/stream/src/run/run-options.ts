import { type Clock, systemClock } from "@quorate/runtime";
import { printable, tryToLog } from "@quorate/runtime/internal";
import { is, messageOf, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type { CheckpointStore } from "../checkpoint/checkpoint-store.ts";
import { memoryCheckpoints } from "../checkpoint/memory-checkpoints.ts";
import type { Savepoint } from "../checkpoint/savepoint.ts";
import { CODEC } from "../checkpoint/storage-rules.ts";
import { ERROR_POLICY, type ErrorPolicy } from "../core/channels/error-policy.ts";
import type { StateCodec } from "../core/state/layer.ts";
import type { StateBackend } from "../core/state/state-backend.ts";
import { validate } from "../base/stream-error.ts";
import { v8Codec } from "../checkpoint/v8-codec.ts";
import { type DropReport, warnOfDropped } from "../job/dropped-records.ts";
import type { PipelineMetrics } from "./metrics.ts";
import { exponentialDelay, noRestart, type RestartStrategy } from "./restart-strategy.ts";

/** Options for `runPipeline`. */
export interface RunOptions {
  /**
   * The checkpoint store, such as `fileCheckpoints({ directory })`.
   *
   * @default in memory, so checkpoints are lost with the process
   */
  readonly checkpoints?: CheckpointStore;
  /**
   * Time between the starts of two checkpoints, in ms. `Infinity` takes one only at the end.
   *
   * @default 10000
   */
  readonly checkpointIntervalMs?: number;
  /** Minimum time from the end of a checkpoint to the start of the next, in ms. @default 0 */
  readonly minPauseMs?: number;
  /** Timeout for one checkpoint, in ms. When it expires, the run restarts. @default 600000 */
  readonly checkpointTimeoutMs?: number;
  /**
   * Number of consecutive failures to store a checkpoint that the run tolerates.
   *
   * The next checkpoint includes their changes.
   *
   * @default 0
   */
  readonly maxFailedCheckpoints?: number;
  /** Time that `stop()` waits for the last checkpoint to be committed, in ms. @default 30000 */
  readonly stopTimeoutMs?: number;
  /** The savepoint to start from if there is no checkpoint. @default the start of each source */
  readonly from?: Savepoint;
  /** IDs of operators whose stored state may be discarded, if the program no longer declares it. */
  readonly allowDropped?: readonly string[];
  /**
   * Whether the end of the input closes all windows, or leaves them open for the next run.
   *
   * Closing also fires all event-time timers. If a later run with the same checkpoints reads a
   * record for a closed window or join, that record fails with `invalid-record`. By default, a
   * source that ends next to one that `isEndless` stops holding windows back in either case,
   * and the end always closes a window whose sources have `noEventTime()`.
   *
   * @default true with checkpoints in memory, otherwise false
   */
  readonly closeWindowsAtEnd?: boolean;
  /**
   * Decides whether and when the run restarts after a failure.
   *
   * Some failures end the run under any strategy. These are the codes `invalid-option`,
   * `invalid-graph`, `invalid-timestamp`, `invalid-record`, `window-too-large`,
   * `incompatible-state`, `damaged-checkpoint`, `position-lost`, `transaction-lost` and `fenced`,
   * and `state-failed` for a value that the codec could not restore.
   *
   * So do a `TypeError`, `ReferenceError` or `RangeError` without a `cause` (a network failure of
   * `fetch` has one), and a `SyntaxError` while a record is processed in the thread that read it.
   *
   * So do a missing or inaccessible path (`ENOENT`, `ENOTDIR`, `EISDIR`, `EACCES`, `EROFS`,
   * `ELOOP`) before the run's first checkpoint, a file name that cannot be stored (`ENAMETOOLONG`,
   * `EILSEQ`), and, outside worker threads, the failure of a stream or iterable that was passed to
   * a source or sink.
   *
   * @default `exponentialDelay()` if `checkpoints` is set, otherwise `noRestart`
   */
  readonly restart?: RestartStrategy;
  /**
   * The policy for records on which an operator throws. `DataStream.onError` overrides it.
   *
   * @default "fail"
   */
  readonly onError?: ErrorPolicy;
  /** Serializes state and the records sent between threads. @default V8's structured clone */
  readonly codec?: StateCodec;
  /** Stores keyed state, such as `lmdbState()` from `@quorate/stream/lmdb`. @default in memory */
  readonly state?: StateBackend;
  /**
   * Number of groups that keys are hashed into, which is also the maximum parallelism. State is
   * stored by key group, so the number cannot change later.
   *
   * @default 128
   */
  readonly keyGroups?: number;
  /** Number of buffered records at which reading waits for the sink. @default 8192 */
  readonly sinkRecords?: number;
  /**
   * How far a source may be ahead of the slowest source of any subtask, in ms of event time. It can
   * overshoot by one batch. Sources that are idle or have no watermark yet are ignored. Without a
   * limit, a source waits only for one that feeds the same join or window and has a backlog.
   *
   * @default Infinity
   */
  readonly maxDriftMs?: number;
  /** Longest time between two checks for due processing-time timers, in ms. @default 20 */
  readonly tickMs?: number;
  /**
   * Counts each operator's records and names the operator in errors. Without this, a short chain of
   * simple functions runs up to a third faster.
   *
   * @default true
   */
  readonly isObserved?: boolean;
  /** Cancels the run when aborted. */
  readonly signal?: AbortSignal;
  /** Called every `metricsIntervalMs`. If it throws or rejects, the run fails. */
  readonly onMetrics?: (metrics: PipelineMetrics) => unknown;
  /** Time between two calls of `onMetrics`, in ms. @default 10000 */
  readonly metricsIntervalMs?: number;
  /**
   * Called with each failure that leads to a restart. If it throws or rejects, the run fails.
   *
   * The run does not wait for this callback or `onMetrics`, and waits up to 5 seconds for
   * `onDropped` at its end. A rejection after the end becomes the warning
   * `QUORATE_STREAM_CALLBACK`.
   *
   * @default emits a process warning, at most once a minute
   */
  readonly onRestart?: (failure: unknown) => unknown;
  /**
   * Called with the run's totals before the checkpoint that includes an operator's first late,
   * invalid or skipped record is stored. Further drops are reported at most every 10 minutes, and
   * when the run ends. If it throws or rejects, the run fails after completing a checkpoint.
   *
   * @default emits the process warning `QUORATE_RECORDS_DROPPED`
   */
  readonly onDropped?: (dropped: DropReport) => unknown;
  /** Source of time and timers. @default the system clock */
  readonly clock?: Clock;
}

type WithoutDefault = "from" | "signal" | "onMetrics" | "state" | "closeWindowsAtEnd";

/** Validated options, with the defaults applied. */
export type CheckedRunOptions = Required<Omit<RunOptions, WithoutDefault>> &
  Pick<RunOptions, WithoutDefault>;

const NOT_NEGATIVE = is.number({ min: 0, max: Infinity });
const DURATION: Rule = {
  expected: "a number greater than 0",
  accepts: (value) => typeof value === "number" && value > 0,
};

export const RUN_RULES: OptionRules<RunOptions> = {
  checkpoints: is.object("a store such as fileCheckpoints({ directory })", ["latest", "save"]),
  checkpointIntervalMs: DURATION,
  minPauseMs: NOT_NEGATIVE,
  checkpointTimeoutMs: DURATION,
  maxFailedCheckpoints: NOT_NEGATIVE,
  stopTimeoutMs: DURATION,
  from: is.object("a savepoint such as savepointDirectory(directory)", ["read"]),
  allowDropped: is.arrayOf(is.string),
  closeWindowsAtEnd: is.boolean,
  restart: is.object("a strategy such as fixedDelay()", ["delayMs"]),
  onError: ERROR_POLICY,
  codec: CODEC,
  state: is.object("a state backend such as lmdbState({ directory })", ["open"]),
  keyGroups: is.integer({ min: 1 }),
  sinkRecords: is.integer({ min: 1 }),
  maxDriftMs: DURATION,
  tickMs: DURATION,
  isObserved: is.boolean,
  signal: is.abortSignal,
  onMetrics: is.function,
  metricsIntervalMs: DURATION,
  onRestart: is.function,
  onDropped: is.function,
  clock: is.clock("now", "wallTime", "setTimer"),
};

/** Minimum time between two default warnings about restarts. */
const RESTART_WARNING_INTERVAL_MS = 60_000;

/** @throws {StreamError} `invalid-option` */
export function checkRunOptions(options: RunOptions | undefined): CheckedRunOptions {
  const given = validate.options("runPipeline", options, RUN_RULES);
  const { clock = systemClock } = given;
  return {
    checkpoints: memoryCheckpoints(given.codec),
    checkpointIntervalMs: 10_000,
    minPauseMs: 0,
    checkpointTimeoutMs: 600_000,
    maxFailedCheckpoints: 0,
    stopTimeoutMs: 30_000,
    allowDropped: [],
    restart: given.checkpoints ? exponentialDelay() : noRestart,
    onError: "fail",
    codec: v8Codec,
    keyGroups: 128,
    sinkRecords: 8192,
    maxDriftMs: Infinity,
    tickMs: 20,
    isObserved: true,
    metricsIntervalMs: 10_000,
    clock,
    onRestart: restartWarner(clock),
    onDropped: warnOfDropped,
    ...given,
  };
}

function restartWarner(clock: Clock): (failure: unknown) => void {
  let restarts = 0;
  let warnedAtMs = -Infinity;
  return (failure) => {
    restarts++;
    if (clock.now() - warnedAtMs < RESTART_WARNING_INTERVAL_MS) return;
    warnedAtMs = clock.now();
    const count = restarts > 1 ? ` (restart ${restarts})` : "";
    const message = `a pipeline failed and resumes from its last checkpoint${count}: ${messageOf(failure)}`;
    if (!tryToLog("warn", "QUORATE_STREAM_RESTART", message, { restarts, err: failure }))
      process.emitWarning(printable(message), "StreamWarning");
  };
}
