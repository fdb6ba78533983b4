import type { Channel } from "./channel.ts";

/** Applies the error policy to a record that failed. Throws if the run must fail. */
export type OnRecordError = (error: unknown, value: unknown, timestampMs: number) => void;

/** Wraps one input of an operator, to count its records and to catch the operator's errors. */
export class OperatorInput<T> implements Channel<T> {
  /** Records received since the subtask started. */
  records = 0;
  watermarkMs: number = -Infinity;
  readonly #operator: Channel<T>;
  readonly #onError: OnRecordError;
  readonly #onTimerError: (error: unknown) => never;
  readonly #onBarrier: () => void;

  constructor(
    operator: Channel<T>,
    onError: OnRecordError,
    onTimerError: (error: unknown) => never,
    onBarrier: () => void,
  ) {
    this.#operator = operator;
    this.#onError = onError;
    this.#onTimerError = onTimerError;
    this.#onBarrier = onBarrier;
  }

  record(value: T, timestampMs: number): void {
    this.records++;
    try {
      this.#operator.record(value, timestampMs);
    } catch (error) {
      this.#onError(error, value, timestampMs);
    }
  }

  watermark(ms: number): void {
    this.watermarkMs = ms;
    try {
      this.#operator.watermark(ms);
    } catch (error) {
      this.#onTimerError(error);
    }
  }

  idle(): void {
    this.#operator.idle();
  }

  barrier(checkpointId: number): void {
    this.#onBarrier();
    this.#operator.barrier(checkpointId);
  }

  end(): void {
    this.#operator.end();
  }
}
