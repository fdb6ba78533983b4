const INITIAL_SLOTS = 1 << 16;

/**
 * A set of integer sequences that stores only a 64-bit hash of each, as the TLC model checker does.
 * Among 100 million sequences, the probability of any collision is about 0.03%.
 */
export class StateSet {
  size = 0;
  /** Two words per slot, with linear probing. The first word of an empty slot is 0. */
  #table = new Int32Array(2 * INITIAL_SLOTS);

  /** Adds the concatenation of `parts`, and returns false if it was present. */
  add(...parts: (readonly number[])[]): boolean {
    let high = 0x243f6a88;
    let low = 0x13198a2e;
    for (const part of parts) {
      for (let at = 0; at <= part.length; at++) {
        const word = at < part.length ? part[at]! : ~part.length;
        high = mix(high ^ word, 0x85ebca6b);
        low = mix(low + word, 0xc2b2ae35);
      }
    }
    if (!this.#insert(high || 1, low)) return false;
    if (3 * ++this.size > this.#table.length) this.#grow();
    return true;
  }

  #insert(high: number, low: number): boolean {
    const table = this.#table;
    const mask = table.length - 1;
    let at = (low << 1) & mask;
    for (; table[at] !== 0; at = (at + 2) & mask) {
      if (table[at] === high && table[at + 1] === low) return false;
    }
    table[at] = high;
    table[at + 1] = low;
    return true;
  }

  #grow(): void {
    const old = this.#table;
    this.#table = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += 2) if (old[at]) this.#insert(old[at]!, old[at + 1]!);
  }
}

function mix(word: number, multiplier: number): number {
  const once = Math.imul(word ^ (word >>> 16), multiplier);
  const twice = Math.imul(once ^ (once >>> 13), multiplier);
  return twice ^ (twice >>> 16);
}
