import type { Random } from "@quorate/runtime";

const LENGTH = 256;

/**
 * Generates the same sequence as its source, 256 numbers in advance. This makes `next` small enough
 * for V8 to inline everywhere, which avoids boxing each result (16 bytes).
 */
export class BufferedRandom implements Random {
  readonly #random: Random;
  readonly #buffer = new Float64Array(LENGTH);
  #position: number = LENGTH;

  constructor(random: Random) {
    this.#random = random;
  }

  next(): number {
    if (this.#position === LENGTH) this.#refill();
    return this.#buffer[this.#position++] as number;
  }

  fork(label: string): Random {
    return this.#random.fork(label);
  }

  #refill(): void {
    for (let at = 0; at < LENGTH; at++) this.#buffer[at] = this.#random.next();
    this.#position = 0;
  }
}
