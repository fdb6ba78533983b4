import type { Channel } from "./channel.ts";

/** Terminates an output that has no reader. Discards records and reports barriers. */
export class Leaf implements Channel<unknown> {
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
