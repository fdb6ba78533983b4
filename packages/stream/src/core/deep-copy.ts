import { isTypedArray } from "node:util/types";

/**
 * Most values are small trees, which are faster to copy without tracking their objects. Tracking
 * starts beyond this many, so that the copy of a cyclic value terminates.
 */
const MAX_UNTRACKED_OBJECTS = 64;
let untrackedLeft = 0;

type Copies = Map<object, object> | undefined;

/**
 * Copies plain objects, arrays, maps, sets, dates and typed arrays at any depth, so that modifying
 * `value` does not change the result. Instances of other classes cannot be copied, and are shared.
 */
export function deepCopy<T>(value: T): T {
  untrackedLeft = MAX_UNTRACKED_OBJECTS;
  const copy = copyOf(value, undefined);
  return (untrackedLeft >= 0 ? copy : copyOf(value, new Map())) as T;
}

function copyOf(value: unknown, copies: Copies): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (!copies && --untrackedLeft < 0) return value;
  const known = copies?.get(value);
  if (known) return known;
  // Reading `constructor` is faster than `Object.getPrototypeOf`.
  if (value.constructor === Object) return withCopiedFields(value, { ...value }, copies);
  if (!Array.isArray(value)) return copyOfOther(value, copies);
  const copy: unknown[] = value.slice();
  copies?.set(value, copy);
  for (let at = 0; at < copy.length; at++) {
    if (typeof copy[at] === "object") copy[at] = copyOf(copy[at], copies);
  }
  return copy;
}

function withCopiedFields(value: object, copy: Record<string, unknown>, copies: Copies): object {
  copies?.set(value, copy);
  for (const name in copy) {
    const field = copy[name];
    if (typeof field === "object") copy[name] = copyOf(field, copies);
  }
  return copy;
}

function copyOfOther(value: object, copies: Copies): object {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null || prototype === Object.prototype)
    return withCopiedFields(value, Object.setPrototypeOf({ ...value }, prototype), copies);
  if (prototype === Map.prototype) {
    const copy = new Map<unknown, unknown>();
    copies?.set(value, copy);
    for (const [key, one] of value as typeof copy)
      copy.set(copyOf(key, copies), copyOf(one, copies));
    return copy;
  }
  if (prototype === Set.prototype) {
    const copy = new Set<unknown>();
    copies?.set(value, copy);
    for (const one of value as typeof copy) copy.add(copyOf(one, copies));
    return copy;
  }
  if (prototype === Date.prototype) return new Date(value as Date);
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  return isTypedArray(value) ? value.slice() : value;
}
