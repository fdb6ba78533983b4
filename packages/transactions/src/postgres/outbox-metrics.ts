import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";

/** The deliveries of one outbox in this process, since it was created. */
export interface OutboxMetrics {
  readonly delivered: number;
  /** Failures of `deliver` or of the database. */
  readonly failures: number;
  /** Whether the latest poll failed. Later messages wait until the failure has passed. */
  readonly isBlocked: boolean;
}

const METRICS: MetricTable<OutboxMetrics> = {
  delivered: ["counter", "Messages that this process delivered."],
  failures: ["counter", "Failures of deliver or of the database."],
  isBlocked: ["gauge", "Whether the latest poll of this process failed."],
};

export function describeOutbox(metrics: OutboxMetrics): OutboxMetrics {
  return describeMetrics(metrics, (writer) => writer.table("quorate_outbox", METRICS, metrics));
}
