import { describeValue, is, type OptionRules } from "@quorate/runtime/options/internal";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";
import { bucketHistory, type SavedBuckets } from "./bucket-history.ts";
import type { Membership } from "./core/membership.ts";
import type { Placement, Segments } from "./core/placement.ts";
import { high64 } from "./hash/xxh64.ts";
import type { Key } from "./key.ts";
import type { KeyHash } from "./key-hash.ts";
import type { Algorithm, LocateAllOptions, Locator } from "./locator.ts";
import { checkWeight, type NodeInfo, type NodeSpec } from "./node.ts";
import { sampleHigh, sampleLow, SAMPLES } from "./samples.ts";
import { type LocatorState, STATE_VERSION } from "./state.ts";
import { validate } from "./validate.ts";

const MAX_HASH_32 = 2n ** 32n - 1n;
const MAX_HASH_64 = 2n ** 64n - 1n;
const COUNT = {
  expected: "an integer of at least 0",
  accepts: (count: unknown) => Number.isInteger(count) && (count as number) >= 0,
};
const LOCATE_ALL_RULES: OptionRules<LocateAllOptions> = {
  distinctBy: is.function,
};

/** The components of a `PlacedLocator`. */
export interface LocatorParts<P extends Placement = Placement> {
  readonly algorithm: Algorithm;
  readonly members: Membership;
  readonly placement: P;
  readonly keyHash: KeyHash;
  /** Whether `locateHash` accepts 64-bit hashes. */
  readonly wide: boolean;
  readonly options: Readonly<Record<string, number | string>>;
}

/**
 * Implements `Locator` on top of a `Placement`, adding node names, key hashing and validation.
 *
 * All algorithms share this `locate`, so V8 cannot inline its calls in a process that uses several
 * of them. The two fastest, the ring and Maglev, therefore override it.
 */
export class PlacedLocator<P extends Placement = Placement> implements Locator {
  readonly algorithm: Algorithm;
  readonly #members: Membership;
  protected readonly placement: P;
  readonly #keyHash: KeyHash;
  /** Returns the low 32 bits of a key's hash. A 64-bit hash leaves its other half in `high64`. */
  protected readonly low: (key: Key) => number;
  /** Whether keys hash to 64 bits. */
  readonly #hashIsWide: boolean;
  /** Whether `locateHash` accepts 64 bits, which jump hashing does with any key hash. */
  readonly #wide: boolean;
  readonly #options: Readonly<Record<string, number | string>>;
  /** Node names, indexed by slot. */
  protected readonly names: string[] = [];
  /** The number of nodes, cached because every `locate` reads it. */
  protected count = 0;
  #version = 0;
  /** The callback of the `locateWhere` call in progress. */
  #accept: ((name: string, index: number) => boolean) | undefined;
  /** Set when the `accept` callback removed a node, which invalidates the iteration. */
  #mustRestart = false;
  readonly #acceptSlot = (slot: number): boolean => {
    const size = this.count;
    const accepted: unknown = this.#accept?.(this.names[slot] as string, slot);
    if (typeof accepted === "object") rejectPromise("accept", accepted);
    this.#mustRestart = !accepted && this.count < size;
    return Boolean(accepted) || this.#mustRestart;
  };

  /** Restores `buckets` if given. Otherwise, adds the validated nodes in their given order. */
  constructor(parts: LocatorParts<P>, nodes: readonly NodeInfo[], buckets?: SavedBuckets) {
    this.algorithm = parts.algorithm;
    this.#members = parts.members;
    this.placement = parts.placement;
    this.#keyHash = parts.keyHash;
    this.low = parts.keyHash.low;
    this.#hashIsWide = parts.keyHash.wide;
    this.#wide = parts.wide;
    this.#options = parts.options;
    this.placement.checkWeights(
      nodes.map(({ weight }) => weight),
      0,
    );
    const slots = this.#members.initialize(nodes);
    for (const { name } of nodes) this.names.push(name);
    this.count = nodes.length;
    if (buckets === undefined) this.placement.add(slots);
    else this.placement.restore?.(bucketHistory(buckets, this.#members));
  }

  get size(): number {
    return this.count;
  }

  get version(): number {
    return this.#version;
  }

  locate(key: Key): string {
    if (this.count === 0) throw noNodes();
    const low = this.low(key);
    const slot = this.placement.find(low, this.#hashIsWide ? high64 : 0);
    return this.names[slot] as string;
  }

  locateHash(hash: number | bigint): string {
    if (this.count === 0) throw noNodes();
    return this.names[this.#slotOfHash(hash)] as string;
  }

  locateWhere(key: Key, accept: (name: string, index: number) => boolean): string | undefined {
    if (typeof accept !== "function") validate.argument("accept", accept, is.function);
    const low = this.low(key);
    const high = this.#hashIsWide ? high64 : 0;
    // All calls share one closure to avoid allocating. `accept` may call this method recursively.
    const outer = this.#accept;
    this.#accept = accept;
    try {
      while (this.count > 0) {
        const slot = this.placement.visit(low, high, this.#acceptSlot);
        if (!this.#mustRestart) return slot < 0 ? undefined : this.names[slot];
      }
      return undefined;
    } finally {
      this.#accept = outer;
    }
  }

  locateAll(key: Key, count: number, options?: LocateAllOptions): string[] {
    validate.argument("count", count, COUNT);
    const distinctBy = options?.distinctBy;
    if (options !== undefined) {
      // The validator would slow each lookup, so a valid `distinctBy` by itself skips it.
      let isValid = typeof distinctBy === "function";
      for (const name in options) isValid &&= name === "distinctBy";
      if (!isValid) validate.options("locateAll", options, LOCATE_ALL_RULES);
    }
    const wanted = Math.min(count, this.count);
    const found: string[] = [];
    const seen = new Set<unknown>();
    this.locateWhere(key, (name, slot) => {
      if (found.length >= wanted) return true;
      const identity = distinctBy === undefined ? slot : distinctBy(this.#members.node(slot));
      if (typeof identity === "object") rejectPromise("distinctBy", identity);
      if (!seen.has(identity)) {
        seen.add(identity);
        found.push(name);
      }
      return found.length >= wanted;
    });
    return found;
  }

  hashOf(key: Key): number | bigint {
    const low = this.low(key) >>> 0;
    return this.#hashIsWide ? (BigInt(high64 >>> 0) << 32n) | BigInt(low) : low;
  }

  add(node: string | NodeSpec, extra?: unknown): void {
    validate.noOptions("add", extra, "pass one object, as in add({ name, weight })");
    const info = this.#members.checked(node);
    this.placement.checkWeights([info.weight], 0);
    const slot = this.#members.add(info);
    this.names[slot] = info.name;
    this.count++;
    this.placement.add([slot]);
    this.#version++;
  }

  remove(name: string): void {
    const slot = this.#members.slot(name);
    this.placement.checkShrink?.(slot, this.#members.weight(slot));
    this.placement.remove(slot);
    this.#members.remove(slot);
    this.count--;
    this.#version++;
  }

  setWeight(name: string, weight: number): void {
    const slot = this.#members.slot(name);
    const before = this.#members.weight(slot);
    checkWeight(name, weight);
    this.placement.checkWeights([weight], before);
    if (weight === before) return;
    if (weight < before) this.placement.checkShrink?.(slot, before - weight);
    this.#members.setWeight(slot, weight);
    this.placement.updateWeight(slot, before);
    this.#version++;
  }

  has(name: string): boolean {
    return this.#members.has(name);
  }

  nodes(): readonly NodeInfo[] {
    return this.#members.byName.map((slot) => ({ ...this.#members.node(slot) }));
  }

  shares(): ReadonlyMap<string, number> {
    const bySlot = new Float64Array(this.#members.slotLimit);
    const segments = this.segments();
    if (segments === undefined) this.#countSamples(bySlot);
    else addLengths(segments, bySlot);
    return new Map(
      this.#members.byName.map((slot) => [this.#members.name(slot), bySlot[slot] as number]),
    );
  }

  memoryBytes(): number {
    return this.placement.memoryBytes();
  }

  toJSON(): LocatorState {
    const history = this.placement.history?.();
    const order = this.placement.joined?.() ?? this.#members.byName;
    return {
      format: "quorate-consistent-hashing",
      version: STATE_VERSION,
      algorithm: this.algorithm,
      hash: this.#keyHash.name,
      seed: this.#keyHash.seed,
      options: { ...this.#options },
      nodes: order.map((slot) => ({ ...this.#members.node(slot) })),
      ...(history && {
        buckets: history.buckets.map((slot) => (slot === null ? null : this.#members.name(slot))),
        removed: history.removed,
      }),
    };
  }

  /** Returns the hash ranges for `plan`, or undefined if there are no nodes or no 32-bit ranges. */
  segments(): Segments | undefined {
    return this.count === 0 || this.#hashIsWide ? undefined : this.placement.segments?.();
  }

  /** Returns the name of the node in an occupied slot. */
  nameOf(slot: number): string {
    return this.names[slot] as string;
  }

  /** Returns the slot that owns a sample hash, or -1 if there are no nodes. */
  slotOfSample(sample: number): number {
    if (this.count === 0) return -1;
    return this.placement.find(sampleLow(sample), this.#hashIsWide ? sampleHigh(sample) : 0);
  }

  /** Describes the key hash. Locators with equal descriptions hash every key identically. */
  hashIdentity(): string {
    return `${this.#keyHash.name} with seed ${this.#keyHash.seed}`;
  }

  #slotOfHash(hash: number | bigint): number {
    const max = this.#wide ? MAX_HASH_64 : MAX_HASH_32;
    const isInteger = typeof hash === "bigint" || Number.isSafeInteger(hash);
    // Comparing a number with a bigint is exact but slow, so 32-bit hashes skip it.
    if (!(isInteger && hash >= 0 && (hash < 2 ** 32 || hash <= max))) {
      throw new ConsistentHashingError(
        "invalid-option",
        `hash must be an integer from 0 to ${max}, not ${describeValue(hash)}`,
      );
    }
    if (typeof hash === "number") {
      return this.placement.find(hash | 0, Math.floor(hash / 2 ** 32) | 0);
    }
    const high = Number(BigInt.asIntN(32, hash >> 32n));
    return this.placement.find(Number(BigInt.asIntN(32, hash)), high);
  }

  #countSamples(bySlot: Float64Array): void {
    if (this.count === 0) return;
    for (let sample = 0; sample < SAMPLES; sample++) {
      const slot = this.slotOfSample(sample);
      bySlot[slot] = (bySlot[slot] as number) + 1 / SAMPLES;
    }
  }
}

/** A promise is truthy and unique, so an async callback would silently accept every node. */
function rejectPromise(callback: string, result: { readonly then?: unknown } | null): void {
  if (typeof result?.then !== "function") return;
  throw new ConsistentHashingError(
    "invalid-option",
    `${callback} must be synchronous, but it returned a promise`,
  );
}

function addLengths({ starts, slots }: Segments, bySlot: Float64Array): void {
  for (const [index, slot] of slots.entries()) {
    const length = (starts[index + 1] ?? 2 ** 32) - (starts[index] as number);
    bySlot[slot] = (bySlot[slot] as number) + length / 2 ** 32;
  }
}

export function noNodes(): ConsistentHashingError {
  return new ConsistentHashingError("no-nodes", "cannot locate a key: the locator has no nodes");
}
