import { copyLeaf, kindOf } from "./value-kind.ts";

/**
 * A state as it was at one moment, while actions continue to change it. It stores the previous
 * contents of each object that an action touches, and reads all others from the live state.
 */
export class FrozenState {
  readonly #before = new Map<object, Contents>();

  /** Must be called before `object` is changed. */
  preserve(object: object): void {
    if (this.#before.has(object)) return;
    const kind = kindOf(object);
    const isLeaf = kind === "date" || kind === "bytes";
    this.#before.set(
      object,
      isLeaf ? { values: [], leaf: copyLeaf(object as Date | Uint8Array) } : copyContents(object),
    );
  }

  /** Returns the previous value of a Date or a byte array that may have changed. */
  leafOf(object: object): Date | Uint8Array | undefined {
    return this.#before.get(object)?.leaf;
  }

  /** The result is not affected by later changes. */
  contentsOf(object: object): Contents {
    return this.#before.get(object) ?? copyContents(object);
  }
}

/** A shallow copy of an object of the state. */
export interface Contents {
  /** The keys of an object or a Map. */
  readonly keys?: readonly unknown[];
  /** Empty for a Date or a byte array. */
  readonly values: readonly unknown[];
  readonly leaf?: Date | Uint8Array;
}

export function copyContents(object: object): Contents {
  const kind = kindOf(object);
  if (kind === "array" || kind === "set") return { values: [...(object as Iterable<unknown>)] };
  if (kind === "map") {
    const map = object as Map<unknown, unknown>;
    return { keys: [...map.keys()], values: [...map.values()] };
  }
  if (kind !== "object") return { values: [] };
  const keys = Object.keys(object);
  return { keys, values: keys.map((key) => (object as Record<string, unknown>)[key]) };
}
