import type { Part } from "./parts.ts";

/**
 * A large row is split: each of its collections (lists and maps) is stored in parts, so that a
 * checkpoint rewrites only those that have changed. This is the stored form of one collection.
 */
export interface StoredCollection {
  /** Unique within the row. */
  readonly id: string;
  readonly parts: readonly Part[];
  /** The window's pane, if the collection is its accumulator. */
  readonly pane?: object | undefined;
  /** The collection. The next write recognizes a window's collection by this or by `pane`. */
  readonly value?: unknown;
}

/** What is stored for a split row, and which of its objects may have been modified since. */
export class RowParts {
  readonly collections: readonly StoredCollection[];
  #exposed: WeakSet<object> | undefined;
  #isAllExposed = false;

  constructor(collections: readonly StoredCollection[]) {
    this.collections = collections;
  }

  /** Tests whether an entry may have been modified. It is `undefined` if none can have been. */
  get isExposed(): ((entry: unknown) => boolean) | undefined {
    if (this.#isAllExposed) return (entry) => typeof entry === "object";
    const exposed = this.#exposed;
    return exposed && ((entry) => exposed.has(entry as object));
  }

  /** Records that an entry may be modified in place. */
  expose(entry: object): void {
    (this.#exposed ??= new WeakSet()).add(entry);
  }

  exposeAll(): void {
    this.#isAllExposed = true;
  }

  names(): readonly string[] {
    return this.collections.flatMap(({ id, parts }) => parts.map((part) => partName(id, part)));
  }
}

/** Identifies a part among those of its row. */
export function partName(collection: string, { rank }: Part): string {
  return `${collection}:${rank}`;
}

/** The inverse of `partName`. */
export function parsePartName(name: string): { readonly id: string; readonly rank: number } {
  const at = name.lastIndexOf(":");
  return { id: name.slice(0, at), rank: Number(name.slice(at + 1)) };
}

/** The ID of the collection that holds a row's timers. */
export const TIMERS = "timers";

/** `number` is 0 for the value of a state, and from 1 on for the lists of its windows. */
export function collectionId(state: string, number: number): string {
  return `${state}#${number}`;
}

/** Returns the name of the state that a collection or part belongs to. */
export function stateOf(idOrPartName: string): string | undefined {
  const at = idOrPartName.lastIndexOf("#");
  return at < 0 ? undefined : idOrPartName.slice(0, at);
}
