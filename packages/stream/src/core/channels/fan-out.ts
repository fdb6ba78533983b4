import type { Channel } from "./channel.ts";

/**
 * Sends one output to several readers, in graph order. `controlled` are the readers of the
 * operator's side outputs, which receive only the control events.
 */
class FanOut<T> implements Channel<T> {
  readonly #readers: readonly Channel<T>[];
  readonly #all: readonly Channel<never>[];

  constructor(readers: readonly Channel<T>[], controlled: readonly Channel<never>[]) {
    this.#readers = readers;
    this.#all = [...readers, ...controlled];
  }

  record(value: T, timestampMs: number): void {
    for (const reader of this.#readers) reader.record(value, timestampMs);
  }

  watermark(ms: number): void {
    for (const reader of this.#all) reader.watermark(ms);
  }

  idle(): void {
    for (const reader of this.#all) reader.idle();
  }

  barrier(checkpointId: number): void {
    for (const reader of this.#all) reader.barrier(checkpointId);
  }

  end(): void {
    for (const reader of this.#all) reader.end();
  }
}

/** Returns one channel to all `readers`. A single reader is returned as it is. */
export function fanOut<T>(
  readers: readonly Channel<T>[],
  controlled: readonly Channel<never>[] = [],
): Channel<T> {
  const [only] = readers;
  if (only && readers.length === 1 && controlled.length === 0) return only;
  return new FanOut(readers, controlled);
}
