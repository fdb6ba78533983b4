import type { Writes } from "./draft.ts";

/** The operations that a Map, a Set and a plain object have in common. */
export interface Entries {
  has(key: unknown): boolean;
  get(key: unknown): unknown;
  set(key: unknown, value: unknown): unknown;
  delete(key: unknown): unknown;
  keys(): Iterable<unknown>;
}

/**
 * Uncommitted changes to a keyed collection. The collection itself is changed only by `commit`,
 * because undoing a deletion could not restore the key's place in the iteration order.
 */
export class Overlay {
  readonly #base: Entries;
  /** New values of keys that keep their place. */
  #updated: Map<unknown, unknown> | undefined;
  /** Keys of the base that were deleted. One that was set again is also in `#added`. */
  #removed: Set<unknown> | undefined;
  #added: Map<unknown, unknown> | undefined;

  constructor(base: Entries) {
    this.#base = base;
  }

  get isEmpty(): boolean {
    return !this.#updated && !this.#removed && !this.#added;
  }

  /** The number of keys added minus the number removed. */
  get growth(): number {
    return (this.#added?.size ?? 0) - (this.#removed?.size ?? 0);
  }

  has(key: unknown): boolean {
    return this.#added?.has(key) || this.#isInBase(key);
  }

  get(key: unknown): unknown {
    if (this.#added?.has(key)) return this.#added.get(key);
    if (this.#updated?.has(key)) return this.#updated.get(key);
    return this.#removed?.has(key) ? undefined : this.#base.get(key);
  }

  set(key: unknown, value: unknown): void {
    if (this.#isInBase(key)) (this.#updated ??= new Map()).set(key, value);
    else (this.#added ??= new Map()).set(key, value);
  }

  delete(key: unknown): boolean {
    if (this.#added?.delete(key)) return true;
    if (!this.#isInBase(key)) return false;
    this.#updated?.delete(key);
    (this.#removed ??= new Set()).add(key);
    return true;
  }

  /** Like a Map's iterator, this sees the changes that are made during the iteration. */
  *keys(): Generator {
    for (const key of this.#base.keys()) if (!this.#removed?.has(key)) yield key;
    if (this.#added) yield* this.#added.keys();
  }

  prepare(writes: Writes): void {
    if (this.#removed) for (const key of this.#removed) writes.record(key);
    if (this.#updated) adoptAll(this.#updated, writes);
    if (this.#added) adoptAll(this.#added, writes);
  }

  commit(): void {
    if (this.#removed) for (const key of this.#removed) this.#base.delete(key);
    if (this.#updated) for (const [key, value] of this.#updated) this.#base.set(key, value);
    if (this.#added) for (const [key, value] of this.#added) this.#base.set(key, value);
  }

  #isInBase(key: unknown): boolean {
    return this.#base.has(key) && !this.#removed?.has(key);
  }
}

function adoptAll(changes: Map<unknown, unknown>, writes: Writes): void {
  for (const [key, value] of changes) changes.set(key, writes.adopt(value, key));
}
