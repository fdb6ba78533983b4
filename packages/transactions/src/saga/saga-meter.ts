import type { Clock } from "@quorate/runtime";
import {
  describeMetrics,
  DurationHistogram,
  type MetricTable,
} from "@quorate/runtime/metrics/internal";
import type { Durations } from "@quorate/runtime/metrics";
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { OperationDetails } from "@quorate/runtime/tracing";
import type { EndRecord } from "./saga-journal.ts";

/** The executions of one saga definition in this process, including those that it resumed. */
export interface SagaMetrics {
  readonly running: number;
  readonly finished: number;
  /** Sagas that failed and were compensated. */
  readonly undone: number;
  /** Attempts of steps and compensations that threw or timed out. */
  readonly stepFailures: number;
  /** Duration of an execution, from the saga's start or from where it resumed. */
  readonly duration: Durations;
}

const RUN = new OperationChannel("saga:run");
const STEP = new OperationChannel("saga:step");

const METRICS: MetricTable<SagaMetrics> = {
  running: ["gauge", "Sagas that this process is executing."],
  finished: ["counter", "Sagas whose steps all succeeded."],
  undone: ["counter", "Sagas that failed and were compensated."],
  stepFailures: ["counter", "Attempts of steps and compensations that threw or timed out."],
  duration: ["histogram", "Duration of an execution in this process."],
};

/** Counts and traces the executions of one saga definition. */
export class SagaMeter {
  readonly #saga: string;
  readonly #clock: Clock;
  readonly #counts = { running: 0, finished: 0, undone: 0, stepFailures: 0 };
  readonly #durations = new DurationHistogram();

  constructor(saga: string, clock: Clock) {
    this.#saga = saga;
    this.#clock = clock;
  }

  /** @param execute Resolves with `undefined` if another process takes the saga over. */
  run(id: string, execute: () => Promise<EndRecord | undefined>): Promise<EndRecord | undefined> {
    const counts = this.#counts;
    const startedMs = this.#clock.now();
    const leave = (): void => {
      counts.running--;
      this.#durations.record(this.#clock.now() - startedMs);
    };
    return RUN.trace({ saga: this.#saga, id }, (operation) => {
      const execution = execute();
      counts.running++;
      execution.then((end) => {
        leave();
        if (end && end.kind !== "abandoned") counts[end.kind]++;
        if (end?.kind !== "finished") operation.failure = end?.kind ?? "taken-over";
      }, leave);
      return execution;
    });
  }

  /** Runs one attempt of a step or compensation. */
  step<T>(details: OperationDetails["saga:step"], call: () => Promise<T>): Promise<T> {
    const attempt = STEP.trace(details, call);
    attempt.catch(() => this.#counts.stepFailures++);
    return attempt;
  }

  metrics(): SagaMetrics {
    const metrics = { ...this.#counts, duration: this.#durations.snapshot() };
    return describeMetrics(metrics, (writer) =>
      writer.table("quorate_saga", METRICS, metrics, { saga: this.#saga }),
    );
  }
}
