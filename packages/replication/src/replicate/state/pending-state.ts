import { type Entries, Overlay } from "./overlay.ts";
import { COMMITTED, sizeOfState } from "./state-size.ts";
import { emptyObjectLike, kindOf, setProperty } from "./value-kind.ts";

/**
 * A state with the changes of calls that are not committed yet, so that each call sees those of the
 * earlier ones. It exists only within one synchronous step, so nothing else sees those changes.
 */
export class PendingState {
  readonly root: object;
  /** The changes to objects, Maps and Sets. */
  readonly #overlays = new Map<object, Overlay>();
  /** Reverse the changes to arrays, Dates and byte arrays, which are made in place. */
  readonly #undoSteps: (() => void)[] = [];
  /** The references that objects have gained or lost. */
  #gained: Map<object, number> | undefined;

  private constructor(root: object) {
    this.root = root;
  }

  /** Calls `use`, and leaves `root` as it was. */
  static over<Result>(root: object, use: (pending: PendingState) => Result): Result {
    sizeOfState(root); // The counts of references must be known before the first change.
    const pending = new PendingState(root);
    try {
      return use(pending);
    } finally {
      for (const undo of pending.#undoSteps.toReversed()) undo();
    }
  }

  overlayOf(object: object): Overlay | undefined {
    return this.#overlays.size > 0 ? this.#overlays.get(object) : undefined;
  }

  addOverlay(object: object, entries: Entries): Overlay {
    const overlay = new Overlay(entries);
    this.#overlays.set(object, overlay);
    return overlay;
  }

  referencesTo(object: object): number {
    return COMMITTED.referencesTo(object) + (this.#gained?.get(object) ?? 0);
  }

  addReferences(gains: ReadonlyMap<object, number>): void {
    const gained = (this.#gained ??= new Map<object, number>());
    gains.forEach((gain, object) => gain && gained.set(object, (gained.get(object) ?? 0) + gain));
  }

  changedInPlace(undo: () => void): void {
    this.#undoSteps.push(undo);
  }

  /** Returns `object`, or a shallow copy that has the pending changes. */
  contentsOf(object: object): object {
    const overlay = this.overlayOf(object);
    return overlay ? withEntries(object, overlay) : object;
  }
}

/** Returns an object, a Map or a Set like `object`, with these entries. */
export function withEntries(object: object, entries: Entries): object {
  const kind = kindOf(object);
  if (kind === "set") return new Set(entries.keys());
  if (kind === "map") return new Map(Array.from(entries.keys(), (key) => [key, entries.get(key)]));
  const copy = emptyObjectLike(object);
  for (const key of entries.keys()) setProperty(copy, key as string, entries.get(key));
  return copy;
}
