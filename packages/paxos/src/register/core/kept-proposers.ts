import type { KeyProposer } from "./key-proposer.ts";

/** One generation of the cache. `keys` and `bytes` count only its idle proposers. */
class Generation {
  readonly all = new Map<string, KeyProposer>();
  keys = 0;
  bytes = 0;
}

/**
 * Caches the proposers of busy keys, and of recently used keys that hold a promise. Like
 * `KeyStates`, it has two generations. A proposer in use moves to the young one. When that reaches
 * half of a limit, the idle proposers of the old one are evicted.
 */
export class KeptProposers {
  readonly #maxKeys: number;
  readonly #maxBytes: number;
  #young = new Generation();
  #old = new Generation();

  constructor(maxKeys: number, maxBytes: number) {
    this.#maxKeys = maxKeys / 2;
    this.#maxBytes = maxBytes / 2;
  }

  /** The number of idle proposers. */
  get keys(): number {
    return this.#young.keys + this.#old.keys;
  }

  get(key: string): KeyProposer | undefined {
    return this.#young.all.get(key) ?? this.#old.all.get(key);
  }

  /** Marks an idle proposer as busy. It is either new, or cached and therefore `isReady`. */
  busy(proposer: KeyProposer): void {
    const { key, isReady, keptBytes } = proposer;
    const generation = this.#old.all.delete(key) ? this.#old : this.#young;
    if (isReady) {
      generation.keys--;
      generation.bytes -= keptBytes;
    }
    if (generation === this.#old || !isReady) this.#young.all.set(key, proposer);
  }

  /** Marks a proposer as idle. It stays cached only if it `isReady`, that is, holds a promise. */
  idle(proposer: KeyProposer): void {
    const { key, isReady, keptBytes } = proposer;
    if (!isReady || keptBytes > this.#maxBytes) return this.#delete(key);
    const { keys, bytes } = this.#young;
    if (keys + 1 > this.#maxKeys || bytes + keptBytes > this.#maxBytes) this.#age();
    this.#old.all.delete(key);
    this.#young.all.set(key, proposer);
    this.#young.keys++;
    this.#young.bytes += keptBytes;
  }

  /** Evicts all proposers except `busy`. Called when their promises become invalid. */
  clear(busy: Iterable<KeyProposer>): void {
    this.#old = new Generation();
    this.#young = new Generation();
    for (const proposer of busy) this.#young.all.set(proposer.key, proposer);
  }

  #delete(key: string): void {
    this.#young.all.delete(key);
    this.#old.all.delete(key);
  }

  #age(): void {
    const dropped = this.#old;
    this.#old = this.#young;
    this.#young = new Generation();
    for (const [key, proposer] of dropped.all) {
      if (proposer.phase !== "idle") this.#young.all.set(key, proposer);
    }
  }
}
