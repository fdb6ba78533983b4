import { is, type Rule } from "./options/rules.ts";
import type { Random } from "./random.ts";
import { validate } from "./runtime-error.ts";

/** Other values, such as objects or a missing setting, would all give the same stream. */
const SEED: Rule = is.either(is.string, {
  expected: "a number",
  accepts: (value) =>
    typeof value === "bigint" || (typeof value === "number" && !Number.isNaN(value)),
});

/**
 * Creates a reproducible stream: the same seed gives the same numbers on every machine and in every
 * release. The seeds `1` and `"1"` differ. The output is predictable, so never use it for secrets.
 *
 * Source: sfc32 from C. Doty-Humphrey's PractRand, seeded through MurmurHash3's finalizer.
 *
 * @throws {RuntimeError} `invalid-option` if `seed` is not a string or a number.
 */
export function seededRandom(seed: string | number): Random {
  validate.argument("seed", seed, SEED);
  return new Sfc32(`${typeof seed}:${lengthPrefixed(String(seed))}`);
}

const WARM_UP_ROUNDS = 15;

class Sfc32 implements Random {
  readonly #seed: string;
  #a: number;
  #b: number;
  #c: number;
  #counter = 1;

  constructor(seed: string) {
    this.#seed = seed;
    this.#a = hash(seed, 0x9e3779b9);
    this.#b = hash(seed, 0x243f6a88);
    this.#c = hash(seed, 0xb7e15162);
    for (let round = 0; round < WARM_UP_ROUNDS; round++) this.#next32();
  }

  next(): number {
    const high = this.#next32() >>> 5;
    const low = this.#next32() >>> 6;
    return (high * 2 ** 26 + low) / 2 ** 53;
  }

  fork(label: string): Random {
    validate.argument("label", label, SEED);
    return new Sfc32(`${this.#seed}/${lengthPrefixed(label)}`);
  }

  #next32(): number {
    const result = (this.#a + this.#b + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + result) | 0;
    return result >>> 0;
  }
}

/** The prefix keeps a seed or label that contains "/" distinct from a chain of forks. */
function lengthPrefixed(text: string): string {
  return `${text.length}:${text}`;
}

/** A 32-bit hash of `text`. Each `basis` gives a different hash function. */
function hash(text: string, basis: number): number {
  let mixed = basis;
  for (let at = 0; at < text.length; at++) {
    mixed = Math.imul(mixed ^ text.charCodeAt(at), 0x85ebca6b);
    mixed ^= mixed >>> 13;
  }
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
