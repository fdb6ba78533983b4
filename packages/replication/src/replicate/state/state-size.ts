/**
 * The size of a state. It is measured while the state is decoded, and then follows each call's
 * writes. Counts of references show when an object has left the state.
 */
import { entryBytes, ownBytes, tableBytes, valueBytes } from "./object-bytes.ts";
import { referenceCounts } from "./object-facts.ts";
import { isObject, type ValueKind } from "./value-kind.ts";

/** The size of some values, or a change of it. */
export class Size {
  /** Estimated memory, including the contents of byte arrays. */
  bytes = 0;
  objects = 0;

  add({ bytes, objects }: Size, sign: 1 | -1 = 1): this {
    this.bytes += sign * bytes;
    this.objects += sign * objects;
    return this;
  }

  /** Counts one object, and passes those that it refers to to `children`. */
  addObject(object: object, children?: object[], sign: 1 | -1 = 1): void {
    this.bytes += sign * ownBytes(object, children);
    this.objects += sign;
  }
}

export class StateSize extends Size {
  /** True if only a scan can tell the exact size, as after the removal of objects in a cycle. */
  needsScan = false;
}

/** By the root of each state. */
export const stateSizes: WeakMap<object, StateSize> = new WeakMap();

/** Scans the state only if no decoder has measured it. */
export function sizeOfState(root: object): StateSize {
  return stateSizes.get(root) ?? stateSizes.getOrInsert(root, new StateSize().add(measure(root)));
}

/** Scans a value, and records the counts of references that are not known yet. */
export function measure(root: object): Size {
  const size = new Size();
  const counts = new Map([[root, 1]]);
  for (const object of counts.keys()) {
    const children: object[] = [];
    size.addObject(object, children);
    for (const child of children) counts.set(child, (counts.get(child) ?? 0) + 1);
  }
  for (const [object, count] of counts) if (count > 1) referenceCounts.getOrInsert(object, count);
  return size;
}

/** The state after a call, as `SizeChange` needs it. */
export interface ChangedState {
  /** The references to an object before the call. */
  referencesTo(object: object): number;
  contentsOf(object: object): object;
}

/** Adds up what the writes of one call change. The node that runs it and each replica do this. */
export class SizeChange {
  readonly growth: Size = new Size();
  needsScan = false;
  /** The references that objects have gained or lost, beyond the first to a new one. */
  gained: Map<object, number> | undefined;
  /** One element for each reference that has been removed. */
  #lost: object[] | undefined;
  /** The objects in the ranges that new arrays have taken from others, in their order. */
  #inRanges: object[] | undefined;

  /** Counts a further reference to an object. */
  share(object: object): void {
    const gained = (this.gained ??= new Map<object, number>());
    gained.set(object, (gained.get(object) ?? 0) + 1);
  }

  /** Same as `share`, for an element of a range. */
  shareElement(object: object): void {
    (this.#inRanges ??= []).push(object);
  }

  addEntry(kind: ValueKind, key: unknown, value: unknown): void {
    this.growth.bytes += entryBytes(kind, key, value);
  }

  removeEntry(kind: ValueKind, key: unknown, value: unknown): void {
    this.growth.bytes -= entryBytes(kind, key, value);
    if (isObject(value)) (this.#lost ??= []).push(value);
  }

  replaceValue(old: unknown, value: unknown): void {
    this.growth.bytes += valueBytes(value) - valueBytes(old);
    if (isObject(old)) (this.#lost ??= []).push(old);
  }

  /** Counts a change in the number of a plain object's keys. */
  resize(keyCount: number, growth: number): void {
    this.growth.bytes += tableBytes(keyCount + growth) - tableBytes(keyCount);
  }

  /** Subtracts the objects that have lost their last reference. Call it after all writes. */
  finish(state: ChangedState): void {
    if (this.#inRanges) this.#shareRanges(this.#inRanges, state);
    const lost = this.#lost;
    for (let object = lost?.pop(); object; object = lost!.pop()) {
      const gain = (this.gained?.get(object) ?? 0) - 1;
      if (state.referencesTo(object) + gain > 0) {
        (this.gained ??= new Map()).set(object, gain);
        // The remaining references may all come from objects that only this one leads to.
        this.needsScan = true;
        continue;
      }
      this.growth.addObject(state.contentsOf(object), lost, -1);
    }
  }

  /**
   * After `filter` or a spread, most elements lose the old array's reference and gain the new one's.
   * Pairing those off in their order spares each an entry in `gained`.
   */
  #shareRanges(elements: readonly object[], state: ChangedState): void {
    const lost = this.#lost ?? [];
    const at = lost.findIndex((object) => Array.isArray(object));
    const old = lost[at];
    let paired = 0;
    if (old && state.referencesTo(old) === 1 && !this.gained?.has(old) && !elements.includes(old)) {
      const children: object[] = [];
      this.growth.addObject(lost.splice(at, 1)[0]!, children, -1);
      for (const child of children) {
        if (child === elements[paired]) paired++;
        else lost.push(child);
      }
      this.needsScan = true;
    }
    for (; paired < elements.length; paired++) this.share(elements[paired]!);
  }
}

/** A state whose writes are applied. */
export const COMMITTED: ChangedState = {
  referencesTo: (object) => referenceCounts.get(object) ?? 1,
  contentsOf: (object) => object,
};

/** Completes the change of a call that has been applied, and adds it to the state's size. */
export function applyChange(size: StateSize, change: SizeChange): void {
  change.finish(COMMITTED);
  size.add(change.growth).needsScan ||= change.needsScan;
  change.gained?.forEach((gain, object) => {
    if (gain !== 0) referenceCounts.set(object, COMMITTED.referencesTo(object) + gain);
  });
}
