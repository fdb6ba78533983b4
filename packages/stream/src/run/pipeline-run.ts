import { type Abortable, pause, type Timer } from "@quorate/runtime";
import { describeMetrics } from "@quorate/runtime/metrics/internal";
import { is, messageOf } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { StoredCheckpoint } from "../checkpoint/checkpoint.ts";
import { bytesById } from "../checkpoint/layer-bytes.ts";
import type { SavepointDirectory } from "../checkpoint/savepoint-directory.ts";
import type { StoredLayer } from "../core/state/layer.ts";
import { checkFileLoops } from "../graph/file-loops.ts";
import type { Graph } from "../graph/graph.ts";
import { StreamError, validate } from "../base/stream-error.ts";
import { warnLateRejection, warnOpenWindows } from "../base/warnings.ts";
import { Attempt, type AttemptEnd, type SubtaskFactory } from "./attempt.ts";
import type { CheckpointLedger } from "./checkpointing.ts";
import { DropReporter } from "./drop-reporter.ts";
import { type DropReport, dropReport } from "../job/dropped-records.ts";
import { writePipelineMetrics } from "./metric-tables.ts";
import { type PipelineMetrics, pipelineMetrics, type SubtaskMetrics } from "./metrics.ts";
import { isPermanentFailure } from "../base/permanent-failure.ts";
import { hasTransactions } from "./receipts.ts";
import type { CheckedRunOptions } from "./run-options.ts";
import { trialRestore } from "./trial-restore.ts";

/** How a run ended: all sources `finished`, or the caller `stopped` or `cancelled` it. */
export type RunOutcome = AttemptEnd | "cancelled";

/** The destination of a savepoint, such as `savepointDirectory(directory)`. */
export type SavepointTarget = Pick<SavepointDirectory, "write">;

const TARGET = is.object("a savepoint target such as savepointDirectory(directory)", ["write"]);

/** A running pipeline. After a failure, it restarts from its last checkpoint. */
export class PipelineRun implements AsyncDisposable {
  /**
   * Resolves when the run has ended and released its checkpoint store. Rejects on a failure that a
   * restart cannot fix, or when the restart strategy allows no more restarts.
   *
   * @throws {StreamError}
   */
  readonly done: Promise<RunOutcome>;
  readonly #graph: Graph;
  readonly #options: CheckedRunOptions;
  readonly #createSubtasks: SubtaskFactory;
  readonly #cancelled = new AbortController();
  readonly #stopping = new AbortController();
  /** Aborted with an error that ends the run immediately, without waiting for the store. */
  readonly #failed = new AbortController();
  readonly #ledger: CheckpointLedger = {
    nextId: 1,
    metrics: { completed: 0, failed: 0, lastId: -1, lastMs: 0, lastBytes: 0 },
    stateBytes: { restored: new Map(), lastLayer: new Map() },
    dropped: dropReport([]),
    onStoring: (dropped) => this.#drops.update(dropped),
    onCompleted: () => this.#dropFailure && this.#fail(this.#dropFailure.error),
  };
  /** Savepoints to write after the last checkpoint. */
  readonly #finalSavepoints: SavepointTarget[] = [];
  #attempt: Attempt | undefined;
  #finalMetrics: readonly SubtaskMetrics[] = [];
  #stopTimer: Timer | undefined;
  #metricsTimer: Timer | undefined;
  /** Set when the attempts and final savepoints are over, before the store is released. */
  #hasEnded = false;
  #restarts = 0;
  /** Failures since the last completed checkpoint. */
  #failures = 0;
  /** Set after a `state-failed` error: the next restore verifies the whole checkpoint first. */
  #mustVerify = false;
  readonly #drops: DropReporter;
  /** An error from `onDropped`. It fails the run once the checkpoint in progress has completed. */
  #dropFailure: { readonly error: unknown } | undefined;
  /** Set after the last wait for `onDropped`. A later error from it is only a warning. */
  #isSettled = false;

  /** @internal */
  constructor(graph: Graph, options: CheckedRunOptions, createSubtasks: SubtaskFactory) {
    this.#graph = graph;
    this.#options = options;
    this.#createSubtasks = createSubtasks;
    this.#drops = new DropReporter(options.clock, options.onDropped, (error) => {
      if (this.#isSettled) warnLateRejection("onDropped", error);
      else this.#dropFailure ??= { error };
    });
    this.done = outsideTraces(() => this.#run());
  }

  /**
   * The late, invalid and skipped records that this run has dropped, up to its last checkpoint.
   * After the run has finished or stopped, these are the totals.
   */
  get dropped(): DropReport {
    return this.#ledger.dropped;
  }

  /**
   * Stops reading, takes and commits a last checkpoint, and ends the run. Open windows stay open,
   * and the next run resumes from that checkpoint. Returns the same result as `done`. Records that
   * a source has taken and cannot read again are processed first.
   *
   * No checkpoint is possible while a source reads a table snapshot. The run then ends as
   * `cancelled`, and the next one repeats the snapshot. With a `target`, it waits for the snapshot.
   *
   * Closing then waits up to 5 seconds each for the current write, the sources and the sinks. The
   * checkpoint directory is released once no disk operation in it is in progress.
   *
   * @param target Also receives the last checkpoint as a savepoint, unless the run was cancelled.
   * @throws {StreamError} `timeout` if the checkpoint is not committed within `stopTimeoutMs`. The
   * run still ends, and the next run resumes from the last stored checkpoint.
   */
  async stop(target?: SavepointTarget): Promise<RunOutcome> {
    if (target !== undefined) validate.argument("target", target, TARGET);
    if (!this.#hasEnded) {
      if (target) this.#finalSavepoints.push(target);
      this.#startStopping();
      return this.done;
    }
    const end = await this.done;
    if (!target || end === "cancelled") return end;
    const lock = await this.#options.checkpoints.acquire?.("read");
    try {
      await this.#writeSavepoint(target);
    } finally {
      await lock?.[Symbol.asyncDispose]();
    }
    return end;
  }

  /**
   * Takes a checkpoint and writes its whole state to `target`. The run continues.
   *
   * @throws {StreamError} `closed` if the run is not running, or ends or restarts first.
   */
  async savepoint(target: SavepointTarget): Promise<void> {
    validate.argument("target", target, TARGET);
    const attempt = this.#attempt;
    if (!attempt) throw new StreamError("closed", "the pipeline is not running");
    await new Promise<void>((resolve, reject) => {
      const onStored = (): Promise<void> => this.#writeSavepoint(target).then(resolve, reject);
      attempt.request({ isFinal: false, onStored });
      const onEnd = (): void =>
        reject(new StreamError("closed", "the run ended before the savepoint was written"));
      attempt.ended.then(onEnd, onEnd);
    });
  }

  /** Ends the run without a last checkpoint. The next run repeats the uncommitted work. */
  async cancel(): Promise<void> {
    this.#cancelled.abort();
    await this.done.catch(() => {});
  }

  /** Returns the current metrics, or the final ones after the run has finished or stopped. */
  async metrics(): Promise<PipelineMetrics> {
    const subtasks = (await this.#attempt?.metrics()) ?? this.#finalMetrics;
    const { metrics: checkpoints, stateBytes, dropped } = this.#ledger;
    const nowMs = this.#options.clock.wallTime();
    const ofRun = { checkpoints, restarts: this.#restarts, dropped };
    const metrics = pipelineMetrics(this.#graph, subtasks, nowMs, stateBytes, ofRun);
    return describeMetrics(metrics, writePipelineMetrics);
  }

  /** Same as `cancel()`. To commit the work in flight, await `stop()` or `done` first. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.cancel();
  }

  async #run(): Promise<RunOutcome> {
    const { signal, checkpoints } = this.#options;
    const cancel = (): void => this.#cancelled.abort();
    signal?.addEventListener("abort", cancel);
    if (signal?.aborted) cancel();
    this.#scheduleMetrics();
    let lock: AsyncDisposable | undefined;
    let end: RunOutcome;
    try {
      const { fenced } = (lock = await checkpoints.acquire?.()) ?? {};
      fenced?.addEventListener("abort", () => this.#hasEnded || this.#fail(fenced.reason));
      await checkFileLoops(this.#graph);
      end = await this.#runAttempts().finally(() => {
        for (const node of this.#graph) if (node.role === "source") node.source.release?.();
      });
      const savepoints = end === "cancelled" ? [] : this.#finalSavepoints;
      for (const target of savepoints) await this.#writeSavepoint(target);
    } finally {
      this.#hasEnded = true;
      this.#stopTimer?.cancel();
      this.#metricsTimer?.cancel();
      signal?.removeEventListener("abort", cancel);
      await lock?.[Symbol.asyncDispose]();
      await this.#drops.finish(this.dropped);
      this.#isSettled = true;
    }
    this.#failed.signal.throwIfAborted();
    if (this.#dropFailure) throw this.#dropFailure.error;
    return end;
  }

  async #runAttempts(): Promise<RunOutcome> {
    for (;;) {
      const outcome = await this.#runAttempt();
      this.#failed.signal.throwIfAborted();
      if (typeof outcome === "string") return outcome;
      await this.#prepareRestart(outcome);
    }
  }

  async #runAttempt(): Promise<RunOutcome | Failure> {
    let attempt: Attempt | undefined;
    let isAtStart = true;
    const cancel = watch(this.#cancelled.signal);
    const failure = watch(this.#failed.signal);
    try {
      if (this.#cancelled.signal.aborted) return "cancelled";
      const start = await Promise.race([this.#loadStart(), failure.aborted]);
      if (start === "cancelled") return start;
      attempt = new Attempt(
        this.#graph,
        this.#options,
        this.#ledger,
        start.checkpoint,
        start.savepoint,
        this.#createSubtasks,
      );
      this.#attempt = attempt;
      const early = await Promise.race([attempt.start(), cancel.aborted, attempt.ended]);
      if (early === "cancelled") return early;
      isAtStart = false;
      if (this.#stopping.signal.aborted) attempt.stop(this.#finalSavepoints.length > 0);
      const end = await Promise.race([attempt.ended, cancel.aborted]);
      if (end === "cancelled") return end;
      this.#stopTimer?.cancel();
      this.#finalMetrics = await attempt.metrics();
      // A program that resumes runs on a schedule, and expects open windows.
      if (end === "finished" && !start.checkpoint) this.#warnOfOpenWindows();
      return end;
    } catch (error) {
      return { error, isAtStart };
    } finally {
      cancel.unsubscribe();
      failure.unsubscribe();
      this.#attempt = undefined;
      await attempt?.close(this.#failed.signal);
      if (attempt && attempt.completed > 0) {
        this.#failures = 0;
        this.#mustVerify = false;
      }
    }
  }

  #warnOfOpenWindows(): void {
    if (this.#options.closeWindowsAtEnd !== undefined) return;
    for (const node of this.#graph) {
      if (node.role !== "operator" || node.kind !== "window" || !node.usesEventTime) continue;
      const rows = this.#finalMetrics.map(
        ({ operators }) => operators.get(node.id)?.state.rows ?? 0,
      );
      const keys = rows.reduce((sum, count) => sum + count, 0);
      if (keys > 0) warnOpenWindows(node.id, keys);
    }
  }

  /** Loads the newest checkpoint, or the savepoint if there is no checkpoint. */
  async #loadStart(): Promise<StartingPoint | "cancelled"> {
    const { checkpoints, from, state } = this.#options;
    // Opening such a store takes over from a run that may still be active. So first check that this
    // program can resume from its checkpoint.
    if (checkpoints.openBeforeTakeover) {
      const peek = async () => checkpoints.openBeforeTakeover?.();
      try {
        await trialRestore(this.#graph, this.#options, peek, this.#cancelled.signal);
      } catch (error) {
        // A run that has not taken over has nothing to commit, so `stop()` waits for no source.
        const isOutage =
          error instanceof StreamError &&
          error.code === "source-failed" &&
          !isPermanentFailure(error, false);
        if (isOutage && this.#stopping.signal.aborted) return "cancelled";
        throw error;
      }
      if (this.#cancelled.signal.aborted) return "cancelled";
    }
    const checkpoint = await this.#latest(this.#mustVerify);
    this.#failed.signal.throwIfAborted();
    // The sinks are about to commit this checkpoint's transactions, possibly for the first time.
    if (checkpoint && hasTransactions(checkpoint.transactions))
      await checkpoints.committing(checkpoint.id);
    let savepoint: readonly StoredLayer[] = [];
    if (from && !checkpoint) savepoint = await (state && from.open ? from.open() : from.read());
    // IDs continue after a savepoint, so that a sink can tell which output is ahead of it.
    this.#ledger.nextId = Math.max(
      this.#ledger.nextId,
      ((checkpoint ?? savepoint.at(-1))?.id ?? 0) + 1,
    );
    const restored = bytesById(checkpoint?.layers ?? savepoint);
    this.#ledger.stateBytes = { ...this.#ledger.stateBytes, restored };
    return { checkpoint, savepoint };
  }

  /** State on disk may not fit in memory, so it is read lazily if the store supports that. */
  #latest(verify: boolean): Promise<StoredCheckpoint | undefined> {
    const { checkpoints, state } = this.#options;
    return state && checkpoints.open ? checkpoints.open(verify) : checkpoints.latest();
  }

  /** Waits for the restart delay, or throws if the run must not restart. */
  async #prepareRestart({ error, isAtStart }: Failure): Promise<void> {
    const { restart, clock, onRestart } = this.#options;
    if (error instanceof StreamError && error.code === "state-failed" && !this.#mustVerify) {
      this.#mustVerify = true;
      if (isAtStart) {
        // A lazily read part of the checkpoint is corrupt. Verifying all of it either falls back to
        // an older checkpoint or reports the corrupt file, so this restart needs no strategy.
        this.#restarts++;
        return this.#failOnRejection("onRestart", onRestart(error));
      }
    }
    if (this.#dropFailure) throw this.#dropFailure.error;
    if (isPermanentFailure(error, this.#ledger.metrics.completed > 0)) throw error;
    this.#failures++;
    const delayMs = restart.delayMs(this.#failures);
    if (delayMs === undefined) {
      if (this.#failures === 1) throw error;
      const message = `the run failed ${this.#failures} times in a row: ${messageOf(error)}`;
      throw new StreamError("restarts-exhausted", message, { cause: error });
    }
    this.#restarts++;
    this.#failOnRejection("onRestart", onRestart(error));
    // A call of `stop()` cuts this delay short, but not the later ones.
    const stopping = this.#stopping.signal.aborted ? undefined : this.#stopping.signal;
    await pause(clock, delayMs, [this.#cancelled.signal, stopping]);
  }

  #startStopping(): void {
    if (this.#stopping.signal.aborted) return;
    this.#stopping.abort();
    this.#attempt?.stop(this.#finalSavepoints.length > 0);
    const { clock, stopTimeoutMs } = this.#options;
    if (stopTimeoutMs === Infinity) return;
    this.#stopTimer = clock.setTimer(stopTimeoutMs, () => {
      const losses = this.#graph.map((node) => {
        const count = node.role === "source" ? (node.source.unsavedRecords?.() ?? 0) : 0;
        return count > 0
          ? `. ${count} records of ${node.id} are not in it, and cannot be read again`
          : "";
      });
      const message =
        `stop() could not commit a last checkpoint within ${stopTimeoutMs} ms (stopTimeoutMs); ` +
        `the next run resumes from the last stored checkpoint${losses.join("")}`;
      this.#fail(new StreamError("timeout", message));
    });
  }

  #fail(error: unknown): void {
    this.#failed.abort(error);
    this.#cancelled.abort();
  }

  async #writeSavepoint(target: SavepointTarget): Promise<void> {
    const latest = await this.#latest(false);
    await target.write(latest?.layers ?? []);
  }

  /** Does not await the callback's result, because the callback may itself wait for the run. */
  #failOnRejection(name: string, result: unknown): void {
    Promise.resolve(result).catch((error: unknown) => {
      if (this.#hasEnded) warnLateRejection(name, error);
      else this.#fail(error);
    });
  }

  #scheduleMetrics(): void {
    const { onMetrics, metricsIntervalMs, clock } = this.#options;
    if (!onMetrics) return;
    const report = async (): Promise<void> => {
      const metrics = await this.metrics().catch(() => undefined);
      if (this.#hasEnded) return;
      if (metrics) this.#failOnRejection("onMetrics", onMetrics(metrics));
      this.#scheduleMetrics();
    };
    this.#metricsTimer = clock.setTimer(metricsIntervalMs, () => {
      report().catch((error: unknown) => this.#fail(error));
    });
  }
}

interface StartingPoint {
  readonly checkpoint: StoredCheckpoint | undefined;
  readonly savepoint: readonly StoredLayer[];
}

interface Failure {
  readonly error: unknown;
  /** The attempt failed before it read any record. */
  readonly isAtStart: boolean;
}

interface SignalWatch {
  readonly aborted: Promise<"cancelled">;
  /** Removes the listener. The signal outlives the attempt and would keep it in memory. */
  unsubscribe(): void;
}

function watch(signal: Abortable): SignalWatch {
  let unsubscribe = (): void => {};
  const aborted = new Promise<"cancelled">((resolve) => {
    const onAbort = (): void => resolve("cancelled");
    if (signal.aborted) onAbort();
    else signal.addEventListener("abort", onAbort);
    unsubscribe = () => signal.removeEventListener("abort", onAbort);
  });
  return { aborted, unsubscribe };
}
