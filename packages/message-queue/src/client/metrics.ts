import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import type { Durations } from "@quorate/runtime/metrics";

/** The result of `QueueClient.metrics`: the messages that this client has published, in all topics. */
export interface QueueClientMetrics {
  /** Messages that were committed, without duplicates. */
  readonly published: number;
  /** Messages that were not stored because their job ID was in use. */
  readonly publishDuplicates: number;
  /** Valid messages that were rejected, or for which `publish` threw. */
  readonly publishRejections: number;
  /** Messages with the outcome `unknown`. */
  readonly publishUnknown: number;
  /** Size of the messages that are waiting for their outcome. */
  readonly publishPendingBytes: number;
}

/** The result of a worker's `metrics`. Counters start with the worker. */
export interface WorkerMetrics {
  /** Jobs that this worker has leased and not finished. */
  readonly active: number;
  /** The option `concurrency`. */
  readonly concurrency: number;
  /** Whether the worker has a session, which it needs to get jobs. */
  readonly isConnected: boolean;
  /** Attempts that succeeded. */
  readonly completed: number;
  /** Attempts that threw or timed out. */
  readonly failed: number;
  /** Failed attempts after which the job was scheduled again. */
  readonly retried: number;
  /** Jobs that this worker moved to the dead-letter topic. */
  readonly deadLettered: number;
  /** Attempts that a shutdown or a lost session ended. They do not count as failed. */
  readonly interrupted: number;
  /** Handlers that are still running after their timeout or the worker's shutdown. */
  readonly abandonedHandlers: number;
  /** Durations of all attempts. */
  readonly attemptDuration: Durations;
}

const CLIENT: MetricTable<QueueClientMetrics> = {
  published: ["counter", "Messages that this client has published."],
  publishDuplicates: ["counter", "Messages that were not stored because their job ID was in use."],
  publishRejections: ["counter", "Messages that were rejected."],
  publishUnknown: ["counter", "Messages that may or may not have been stored."],
  publishPendingBytes: ["gauge", "Size of the messages that are waiting for their outcome."],
};

const WORKER: MetricTable<WorkerMetrics> = {
  active: ["gauge", "Jobs that this worker has leased and not finished."],
  concurrency: ["gauge", "Maximum number of active jobs."],
  isConnected: ["gauge", "Whether the worker has a session with the queue."],
  completed: ["counter", "Attempts that succeeded."],
  failed: ["counter", "Attempts that threw or timed out."],
  retried: ["counter", "Failed attempts after which the job was scheduled again."],
  deadLettered: ["counter", "Jobs that were moved to the dead-letter topic."],
  interrupted: ["counter", "Attempts that a shutdown or a lost session ended."],
  abandonedHandlers: ["gauge", "Handlers that are still running after their attempt has ended."],
  attemptDuration: ["histogram", "Duration of attempts."],
};

/** Adds up the metrics of a client's publishers. */
export function clientMetrics(publishers: readonly QueueClientMetrics[]): QueueClientMetrics {
  const sum = (field: keyof QueueClientMetrics): number =>
    publishers.reduce((total, each) => total + each[field], 0);
  const totals = {
    published: sum("published"),
    publishDuplicates: sum("publishDuplicates"),
    publishRejections: sum("publishRejections"),
    publishUnknown: sum("publishUnknown"),
    publishPendingBytes: sum("publishPendingBytes"),
  };
  return describeMetrics(totals, (writer) => writer.table("quorate_queue", CLIENT, totals));
}

export function workerMetrics(topic: string, group: string, metrics: WorkerMetrics): WorkerMetrics {
  return describeMetrics(metrics, (writer) => {
    writer.table("quorate_queue_worker", WORKER, metrics, { topic, group });
  });
}
