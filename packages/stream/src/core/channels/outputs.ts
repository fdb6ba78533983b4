import type { Channel } from "./channel.ts";

/** A downstream node that reads one output of an operator. */
export interface Reader {
  /** The name of the side output, or `undefined` for the main output. */
  readonly tag: string | undefined;
  readonly channel: Channel<unknown>;
}

/** The main output and the side outputs of one operator. */
export class Outputs {
  readonly main: Channel<unknown>;
  readonly #sides = new Map<string, Channel<unknown>>();
  readonly #discard: Channel<unknown> = fanOut<unknown>([]);

  constructor(readers: readonly Reader[], onBarrier: () => void) {
    const main = readers.filter(({ tag }) => tag === undefined);
    const sides = readers.filter(({ tag }) => tag !== undefined);
    const channels = (list: readonly Reader[]): Channel<unknown>[] =>
      list.map(({ channel }) => channel);
    // Side readers get watermarks and barriers through `main`, but none of its records. Without any
    // reader the graph ends here, and `Leaf` reports each barrier, which must reach every end.
    this.main =
      readers.length === 0 ? new Leaf(onBarrier) : fanOut(channels(main), channels(sides));
    for (const { tag } of sides) {
      const same = sides.filter((one) => one.tag === tag);
      this.#sides.set(tag as string, fanOut(channels(same)));
    }
  }

  isRead(tag: string): boolean {
    return this.#sides.has(tag);
  }

  side(tag: string): Channel<unknown> {
    return this.#sides.get(tag) ?? this.#discard;
  }
}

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
function fanOut<T>(
  readers: readonly Channel<T>[],
  controlled: readonly Channel<never>[] = [],
): Channel<T> {
  const [only] = readers;
  if (only && readers.length === 1 && controlled.length === 0) return only;
  return new FanOut(readers, controlled);
}

/** Terminates an output that has no reader. Discards records and reports barriers. */
class Leaf implements Channel<unknown> {
  readonly #onBarrier: () => void;

  constructor(onBarrier: () => void) {
    this.#onBarrier = onBarrier;
  }

  record(): void {}

  watermark(): void {}

  idle(): void {}

  barrier(): void {
    this.#onBarrier();
  }

  end(): void {}
}
