/** A 64-bit hash as two 32-bit halves. */
export interface KeyHash {
  readonly high: number;
  readonly low: number;
}

/**
 * Hashes keys with a private random seed, so that clients cannot choose colliding keys. It runs
 * MurmurHash3's mixing over UTF-16 code units, in two separately seeded 32-bit lanes.
 */
export class KeyHasher {
  readonly #seed: KeyHash;

  constructor(seed: KeyHash) {
    this.#seed = seed;
  }

  hash(key: string): KeyHash {
    let high = this.#seed.high;
    let low = this.#seed.low;
    for (let at = 0; at < key.length; at++) {
      const unit = key.charCodeAt(at);
      high = mix(high, unit, 0xcc9e2d51);
      low = mix(low, unit, 0x1b873593);
    }
    return { high: finish(high ^ low, key.length), low: finish(low, ~key.length) };
  }
}

function mix(state: number, unit: number, factor: number): number {
  const scrambled = Math.imul(unit ^ (state >>> 16), factor);
  const mixed = state ^ scrambled ^ (scrambled >>> 15);
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

function finish(state: number, length: number): number {
  let mixed = state ^ length;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
