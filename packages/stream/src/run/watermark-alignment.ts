/**
 * Allocates the memory that the subtasks of an attempt share across threads. Every slot starts at
 * `-Infinity`, so no subtask runs ahead of one that has not started.
 */
export function alignmentMemory(subtasks: number): SharedArrayBuffer {
  const memory = new SharedArrayBuffer(subtasks * Float64Array.BYTES_PER_ELEMENT);
  new Float64Array(memory).fill(-Infinity);
  return memory;
}

/**
 * Shares the watermark of each subtask's slowest source, so that no source reads far ahead of
 * another (FLIP-182). There are no messages: before it reads a batch, each subtask writes its own
 * watermark and reads those of the others.
 */
export class WatermarkAlignment {
  /** One double per subtask, stored as its bits because `Atomics` works only on integers. */
  readonly #shared: BigInt64Array;
  readonly #subtask: number;
  readonly #ms = new Float64Array(1);
  readonly #bits = new BigInt64Array(this.#ms.buffer);

  constructor(memory: SharedArrayBuffer, subtask: number) {
    this.#shared = new BigInt64Array(memory);
    this.#subtask = subtask;
  }

  /** Publishes `ownMs` and returns the minimum of all subtasks. `Infinity` means no limit. */
  slowestMs(ownMs: number): number {
    this.#ms[0] = ownMs;
    Atomics.store(this.#shared, this.#subtask, this.#bits[0] as bigint);
    let slowestMs = ownMs;
    for (let subtask = 0; subtask < this.#shared.length; subtask++) {
      this.#bits[0] = Atomics.load(this.#shared, subtask);
      slowestMs = Math.min(slowestMs, this.#ms[0]);
    }
    return slowestMs;
  }
}
