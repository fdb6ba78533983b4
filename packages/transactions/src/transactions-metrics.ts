import type { Clock } from "@quorate/runtime";
import {
  describeMetrics,
  DurationHistogram,
  type MetricTable,
} from "@quorate/runtime/metrics/internal";
import type { Durations } from "@quorate/runtime/metrics";
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { SagaMetrics } from "./saga/saga-meter.ts";

/** The state of a coordinator, and its counters since it was created. */
export interface TransactionsMetrics {
  /** Calls of `run` in progress. */
  readonly running: number;
  /** Calls of `run` with this outcome, as are the next three. */
  readonly committed: number;
  readonly repeated: number;
  readonly rejected: number;
  readonly unknown: number;
  /** Attempts that were repeated after a conflict. */
  readonly retries: number;
  /** Duration of `run`, with all its attempts. */
  readonly duration: Durations;
  /** Failures that were passed to `onFailure`, or to its default. */
  readonly backgroundFailures: number;
  /** Age of the oldest prepared branch of any process when recovery last listed it, or 0. */
  readonly oldestPreparedMs: number;
  /** Age of the oldest open saga of any process when recovery last listed it, or 0. */
  readonly oldestOpenSagaMs: number;
  /** Open sagas that recovery in this process cannot resume. */
  readonly stuckSagas: number;
  /** The metrics of each saga that this process defines, by name. */
  readonly sagas: Readonly<Record<string, SagaMetrics>>;
}

type RecoveryMetrics = Pick<
  TransactionsMetrics,
  "oldestPreparedMs" | "oldestOpenSagaMs" | "stuckSagas" | "sagas"
>;
type OutcomeKind = "committed" | "repeated" | "rejected" | "unknown";

const RUN = new OperationChannel("transaction:run");

const METRICS: MetricTable<TransactionsMetrics> = {
  running: ["gauge", "Transactions in progress."],
  committed: ["counter", "Transactions that committed."],
  repeated: ["counter", "Runs whose ID had already committed."],
  rejected: ["counter", "Transactions that were rolled back."],
  unknown: ["counter", "Transactions whose outcome was unknown to the caller."],
  retries: ["counter", "Attempts that were repeated after a conflict."],
  duration: ["histogram", "Duration of a transaction, with all its attempts."],
  backgroundFailures: ["counter", "Failures that were retried or had no caller."],
  oldestPreparedMs: ["gauge", "Age of the oldest prepared branch when recovery last listed it."],
  oldestOpenSagaMs: ["gauge", "Age of the oldest open saga when recovery last listed it."],
  stuckSagas: ["gauge", "Open sagas that this process cannot resume."],
};

/** Counts and traces the transactions of one coordinator. */
export class TransactionsMeter {
  readonly #clock: Clock;
  readonly #counts = { running: 0, committed: 0, repeated: 0, rejected: 0, unknown: 0, retries: 0 };
  readonly #durations = new DurationHistogram();
  backgroundFailures = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs one transaction. `run` must call `onAttempt` before each attempt. */
  run<T extends { readonly kind: OutcomeKind }>(
    run: (onAttempt: () => void) => Promise<T>,
  ): Promise<T> {
    const counts = this.#counts;
    const details = { attempts: 0 };
    const startedMs = this.#clock.now();
    return RUN.trace(details, (operation) => {
      const finish = (kind: OutcomeKind): void => {
        counts.running--;
        counts[kind]++;
        this.#durations.record(this.#clock.now() - startedMs);
        if (kind === "rejected" || kind === "unknown") operation.failure = kind;
      };
      counts.running++;
      const outcome = run(() => {
        if (++details.attempts > 1) counts.retries++;
      });
      outcome.then(
        ({ kind }) => finish(kind),
        () => finish("unknown"),
      );
      return outcome;
    });
  }

  metrics(recovery: RecoveryMetrics): TransactionsMetrics {
    const { backgroundFailures } = this;
    const duration = this.#durations.snapshot();
    const metrics = { ...this.#counts, duration, backgroundFailures, ...recovery };
    return describeMetrics(metrics, (writer) => {
      writer.table("quorate_transactions", METRICS, metrics);
      for (const saga of Object.values(metrics.sagas)) writer.include(saga);
    });
  }
}
