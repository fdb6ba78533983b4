import { emitFailure, emitWarning } from "@quorate/runtime/internal";
import { pause } from "@quorate/runtime";
import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { DropReporter } from "../run/drop-reporter.ts";
import { type DroppedByOperator, type DropReport, dropReport } from "../job/dropped-records.ts";
import { writeDropped } from "../run/metric-tables.ts";
import { warnLateRejection } from "../base/warnings.ts";
import type { Membership } from "./membership.ts";
import { isFenced, Task, type TaskOptions } from "./task.ts";

/** One process of an application started by `runOnKafka`. */
export interface KafkaProgram {
  /** The partitions that this process currently works on. */
  readonly partitions: readonly number[];
  /** The records that this process has dropped since it started, up to each task's last commit. */
  readonly dropped: DropReport;
  /**
   * Resolves after `stop` has committed all work. Rejects if a task fails, including in its last
   * commit, once all tasks have stopped. The failure is also logged.
   */
  readonly done: Promise<void>;
  /**
   * Commits, and hands the partitions to the other processes. Idempotent. It never rejects; `done`
   * reports a failure.
   */
  stop(): Promise<void>;
  /** Same as `stop`. */
  [Symbol.asyncDispose](): Promise<void>;
  metrics(): KafkaProgramMetrics;
}

/** The metrics of one process of `runOnKafka`. Counters start with the process. */
export interface KafkaProgramMetrics {
  /** False once the process has been stopped or a task has failed. */
  readonly isRunning: boolean;
  /** The number of partitions that this process works on. */
  readonly partitions: number;
  /** Transactions that its tasks have committed. */
  readonly commits: number;
  /** Times that a task was fenced and lost its uncommitted work. */
  readonly fencings: number;
  /** Same as `KafkaProgram.dropped`. */
  readonly dropped: DropReport;
}

const METRICS: MetricTable<KafkaProgramMetrics> = {
  isRunning: ["gauge", "Whether the process has neither stopped nor failed."],
  partitions: ["gauge", "Partitions that this process works on."],
  commits: ["counter", "Transactions that were committed."],
  fencings: ["counter", "Times that a task was fenced and lost its uncommitted work."],
};

export interface ProgramParts {
  readonly membership: Membership;
  readonly taskOptions: Omit<TaskOptions, "partition" | "onCommitting" | "onCommitted">;
  /** Delay before a fenced task restarts, in ms. */
  readonly fencedDelayMs: number;
  readonly onDropped: (dropped: DropReport) => unknown;
}

/** One fencing is normal during a rebalance. */
const FENCINGS_TO_WARN = 2;

interface RunningTask {
  readonly abort: AbortController;
  readonly stopped: Promise<void>;
}

/** Starts and stops tasks as the consumer group assigns partitions to this process. */
export class RunningProgram implements KafkaProgram {
  readonly done: Promise<void>;
  readonly #parts: ProgramParts;
  readonly #tasks = new Map<number, RunningTask>();
  readonly #droppedByTask = new Map<Task, DroppedByOperator>();
  /** The counts of the tasks that have ended. */
  #droppedEarlier: DroppedByOperator = new Map();
  readonly #drops: DropReporter;
  readonly #counts = { commits: 0, fencings: 0 };
  #isSettled = false;
  /** The first failure. Wrapped, because a user's function can throw `undefined`. */
  #failure: { readonly error: unknown } | undefined;
  #resolve!: () => void;
  #reject!: (error: unknown) => void;
  #stopping: Promise<void> | undefined;

  constructor(parts: ProgramParts) {
    this.#parts = parts;
    this.#drops = new DropReporter(parts.taskOptions.clock, parts.onDropped, (error) => {
      if (this.#isSettled) warnLateRejection("onDropped", error);
      else this.#fail(error);
    });
    this.done = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    // The caller may await `done` only later, or never.
    this.done.catch((err: unknown) =>
      emitFailure("QUORATE_KAFKA_FAILED", `runOnKafka has stopped: ${messageOf(err)}`, { err }),
    );
  }

  get partitions(): readonly number[] {
    return [...this.#tasks.keys()];
  }

  get dropped(): DropReport {
    return dropReport([this.#droppedEarlier, ...this.#droppedByTask.values()]);
  }

  metrics(): KafkaProgramMetrics {
    const { dropped } = this;
    const metrics = {
      isRunning: !this.#stopping,
      partitions: this.#tasks.size,
      ...this.#counts,
      dropped,
    };
    return describeMetrics(metrics, (writer) => {
      writer.table("quorate_stream_kafka", METRICS, metrics);
      writeDropped(writer, dropped);
    });
  }

  start(): Promise<void> {
    return outsideTraces(() =>
      this.#parts.membership.join(
        (partitions) => this.#assign(partitions),
        (error) => this.#fail(error),
      ),
    );
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stopAll();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #assign(partitions: readonly number[]): void {
    if (this.#stopping) return;
    for (const [partition, { abort }] of this.#tasks) {
      if (!partitions.includes(partition)) abort.abort();
    }
    for (const partition of partitions) {
      const previous = this.#tasks.get(partition);
      if (previous && !previous.abort.signal.aborted) continue;
      this.#startTask(partition, previous?.stopped);
    }
  }

  #startTask(partition: number, previous: Promise<void> = Promise.resolve()): void {
    const abort = new AbortController();
    const stopped = previous.then(() => this.#runTask(partition, abort.signal));
    const running = { abort, stopped };
    this.#tasks.set(partition, running);
    void stopped.then(() => {
      if (this.#tasks.get(partition) === running) this.#tasks.delete(partition);
    });
  }

  async #runTask(partition: number, signal: AbortSignal): Promise<void> {
    const { taskOptions, fencedDelayMs } = this.#parts;
    for (let fencings = 1; !signal.aborted; fencings++) {
      try {
        return await this.#runCounted(partition, signal);
      } catch (error) {
        if (!isFenced(error)) return this.#fail(error);
        this.#counts.fencings++;
        // The group is about to revoke the partition, or the other owner had it only briefly.
        await pause(taskOptions.clock, fencedDelayMs, [signal]);
      }
      if (fencings !== FENCINGS_TO_WARN || signal.aborted) continue;
      const message =
        `partition ${partition} was fenced ${fencings} times while this process owned it, and ` +
        "repeated its uncommitted work. A transaction probably took longer than " +
        `transactionTimeoutMs (${taskOptions.transactionTimeoutMs})`;
      emitWarning("QUORATE_KAFKA_FENCED", message, { partition });
    }
  }

  /** Runs one task, and keeps its dropped records in the totals after it has ended. */
  async #runCounted(partition: number, signal: AbortSignal): Promise<void> {
    const { taskOptions } = this.#parts;
    const task: Task = new Task({
      ...taskOptions,
      partition,
      onCommitting: (dropped) => {
        const byTask = new Map(this.#droppedByTask).set(task, dropped);
        this.#drops.update(dropReport([this.#droppedEarlier, ...byTask.values()]));
      },
      onCommitted: (dropped) => {
        this.#counts.commits++;
        this.#droppedByTask.set(task, dropped);
      },
    });
    try {
      await task.run(signal);
    } finally {
      const dropped = this.#droppedByTask.get(task);
      this.#droppedByTask.delete(task);
      if (dropped) this.#droppedEarlier = dropReport([this.#droppedEarlier, dropped]).operators;
    }
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    void this.stop();
  }

  async #stopAll(): Promise<void> {
    for (const { abort } of this.#tasks.values()) abort.abort();
    await Promise.all([...this.#tasks.values()].map(({ stopped }) => stopped));
    // If leaving the group fails, the session timeout reassigns the partitions.
    await this.#parts.membership.leave().catch(() => {});
    await this.#drops.finish(this.dropped);
    this.#isSettled = true;
    if (this.#failure) this.#reject(this.#failure.error);
    else this.#resolve();
  }
}
