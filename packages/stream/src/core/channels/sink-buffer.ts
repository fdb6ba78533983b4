import type { Channel } from "./channel.ts";
import type { Backpressure } from "./flow.ts";

/**
 * The end of a chain. It collects records, so that the driver can write them with one `await`.
 *
 * The buffer applies backpressure when it holds `maxRecords`, so a slow sink limits reading. It
 * also does so from a barrier until the transaction is prepared, so no transaction spans two
 * checkpoints. The output of a single input record is never split, and may exceed the limit.
 */
export class SinkBuffer<T> implements Channel<T> {
  /** Records drained since the subtask started. */
  records = 0;
  watermarkMs: number = -Infinity;
  /** The checkpoint whose transaction must be prepared once the buffer has been written. */
  barrierId: number | undefined;
  readonly #maxRecords: number;
  readonly #backpressure: Backpressure;
  readonly #onBarrier: () => void;
  #records: T[] = [];

  constructor(maxRecords: number, backpressure: Backpressure, onBarrier: () => void) {
    this.#maxRecords = maxRecords;
    this.#backpressure = backpressure;
    this.#onBarrier = onBarrier;
  }

  get isEmpty(): boolean {
    return this.#records.length === 0;
  }

  record(value: T): void {
    if (this.#records.push(value) >= this.#maxRecords) this.#backpressure.set(true);
  }

  drain(): readonly T[] {
    const records = this.#records;
    if (records.length === 0) return records;
    this.#records = [];
    this.records += records.length;
    this.#backpressure.set(this.barrierId !== undefined);
    return records;
  }

  /** Called when the transaction is prepared. Later records belong to the next one. */
  prepared(): void {
    this.barrierId = undefined;
    this.#backpressure.set(false);
  }

  watermark(ms: number): void {
    this.watermarkMs = ms;
  }

  idle(): void {}

  barrier(checkpointId: number): void {
    this.barrierId = checkpointId;
    this.#backpressure.set(true);
    this.#onBarrier();
  }

  end(): void {}
}
