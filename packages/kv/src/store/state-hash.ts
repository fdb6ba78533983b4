import { type ByteString } from "../byte-string.ts";
import type { Entry } from "../history/entry.ts";

/** A 64-bit sum, as two 32-bit halves. */
export interface HashSum {
  readonly high: number;
  readonly low: number;
}

/** Size of the pieces in which a value is hashed. */
const SCRATCH_BYTES = 4_096;

/**
 * An incremental hash of the whole state, which is updated on each write and read in constant time.
 * It is the sum of a 64-bit hash per version and per lease, so order does not matter and removal is
 * exact. A lost, extra or altered item goes undetected with a probability of 2^-64. The hash is not
 * cryptographic: chosen values can make two states collide.
 *
 * Source: the mixing rounds of MurmurHash3_x86_32 (high half) and xxHash32 (low half). Using two
 * different functions makes it unlikely that both halves miss the same change.
 */
export class StateHash {
  readonly #scratch = Buffer.alloc(SCRATCH_BYTES);
  readonly #words = new Int32Array(this.#scratch.buffer, this.#scratch.byteOffset);
  /** With `#low`, the hash of the one item that is being mixed. Only the sums outlast a call. */
  #high = 0;
  #low = 0;
  #sumHigh = 0;
  #sumLow = 0;

  /** The current sum. Pass it to `reset` to roll back to it. */
  get sum(): HashSum {
    return { high: this.#sumHigh, low: this.#sumLow };
  }

  reset({ high, low }: HashSum): void {
    this.#sumHigh = high;
    this.#sumLow = low;
  }

  add(entry: Entry): void {
    this.#mixEntry(entry);
    this.#addMixed(1);
  }

  remove(entry: Entry): void {
    this.#mixEntry(entry);
    this.#addMixed(-1);
  }

  addLease(id: number, ttlSeconds: number): void {
    this.#mixLease(id, ttlSeconds);
    this.#addMixed(1);
  }

  removeLease(id: number, ttlSeconds: number): void {
    this.#mixLease(id, ttlSeconds);
    this.#addMixed(-1);
  }

  /** Returns a hash of the current sum and `numbers`, as 16 hexadecimal digits. */
  digest(numbers: readonly number[]): string {
    this.#high = this.#sumHigh;
    this.#low = this.#sumLow;
    for (const number of numbers) this.#mixNumber(number);
    return hex(finalize(this.#high)) + hex(finalize(this.#low));
  }

  #mixEntry({ key, value, createRevision, modRevision, version, lease }: Entry): void {
    this.#high = 0;
    this.#low = 0;
    this.#mixBytes(key);
    this.#mixBytes(value);
    this.#mixNumber(createRevision);
    this.#mixNumber(modRevision);
    this.#mixNumber(version);
    this.#mixNumber(lease);
  }

  #mixLease(id: number, ttlSeconds: number): void {
    this.#high = 1;
    this.#low = 1;
    this.#mixNumber(id);
    this.#mixNumber(ttlSeconds);
  }

  #addMixed(sign: 1 | -1): void {
    this.#sumHigh = (this.#sumHigh + sign * finalize(this.#high)) | 0;
    this.#sumLow = (this.#sumLow + sign * finalize(this.#low)) | 0;
  }

  // Mix in the length first, so that ("a", "bc") differs from ("ab", "c") and trailing zeros count.
  #mixBytes(bytes: ByteString): void {
    this.#mixNumber(bytes.length);
    for (let start = 0; start < bytes.length; start += SCRATCH_BYTES) {
      const part = bytes.length > SCRATCH_BYTES ? bytes.slice(start, start + SCRATCH_BYTES) : bytes;
      const words = (part.length + 3) >> 2;
      this.#words[words - 1] = 0; // zero padding for the last word
      this.#scratch.write(part, 0, "latin1");
      this.#mixWords(words);
    }
  }

  /** Mixes the first `count` words of the scratch buffer, with the state in local variables. */
  #mixWords(count: number): void {
    const words = this.#words;
    let high = this.#high | 0;
    let low = this.#low | 0;
    for (let at = 0; at < count; at++) {
      high = murmurRound(high, words[at]!);
      low = xxRound(low, words[at]!);
    }
    this.#high = high;
    this.#low = low;
  }

  #mixNumber(value: number): void {
    const upper = (value / 2 ** 32) | 0;
    this.#high = murmurRound(murmurRound(this.#high, value | 0), upper);
    this.#low = xxRound(xxRound(this.#low, value | 0), upper);
  }
}

function murmurRound(state: number, word: number): number {
  const spread = Math.imul(word, 0xcc9e2d51);
  const mixed = state ^ Math.imul((spread << 15) | (spread >>> 17), 0x1b873593);
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

function xxRound(state: number, word: number): number {
  const mixed = (state + Math.imul(word, 0x85ebca77)) | 0;
  return Math.imul((mixed << 13) | (mixed >>> 19), 0x9e3779b1);
}

function finalize(mixed: number): number {
  let hash = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
