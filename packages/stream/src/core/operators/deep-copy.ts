import { isDate, isTypedArray } from "node:util/types";

/** The copy of each object so far. Most values are flat, so only a nested object creates the map. */
type Copies = Map<object, object> | undefined;

/**
 * Copies plain objects, arrays, maps, sets, dates and typed arrays at any depth, so that modifying
 * `value` does not change the result. An object that occurs twice is copied once. Instances of
 * other classes cannot be copied, and are shared.
 */
export function deepCopy<T>(value: T): T {
  return copyOf(value, undefined) as T;
}

function copyOf(value: unknown, copies: Copies): unknown {
  if (typeof value !== "object" || value === null) return value;
  const known = copies?.get(value);
  if (known) return known;
  // Reading `constructor` is faster than `Object.getPrototypeOf`.
  if (value.constructor === Object) return withCopiedFields(value, { ...value }, copies);
  if (!Array.isArray(value)) return copyOfOther(value, copies ?? new Map());
  const copy: unknown[] = value.slice();
  copies?.set(value, copy);
  for (let at = 0; at < copy.length; at++) {
    if (typeof copy[at] !== "object") continue;
    copies ??= new Map<object, object>().set(value, copy);
    copy[at] = copyOf(copy[at], copies);
  }
  return copy;
}

function withCopiedFields(value: object, copy: Record<string, unknown>, copies: Copies): object {
  copies?.set(value, copy);
  for (const name in copy) {
    const field = copy[name];
    if (typeof field !== "object") continue;
    copies ??= new Map<object, object>().set(value, copy);
    copy[name] = copyOf(field, copies);
  }
  return copy;
}

function copyOfOther(value: object, copies: Map<object, object>): object {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null || prototype === Object.prototype)
    return withCopiedFields(value, Object.setPrototypeOf({ ...value }, prototype), copies);
  if (prototype === Map.prototype) {
    const copy = new Map<unknown, unknown>();
    copies.set(value, copy);
    for (const [key, one] of value as typeof copy)
      copy.set(copyOf(key, copies), copyOf(one, copies));
    return copy;
  }
  if (prototype === Set.prototype) {
    const copy = new Set<unknown>();
    copies.set(value, copy);
    for (const one of value as typeof copy) copy.add(copyOf(one, copies));
    return copy;
  }
  const copy = copyOfLeaf(value, prototype);
  copies.set(value, copy);
  return copy;
}

function copyOfLeaf(value: object, prototype: object): object {
  // A subclass of `Date` has a longer prototype chain, and is shared.
  if (isDate(value) && Object.getPrototypeOf(prototype) === Object.prototype)
    return new (value.constructor as DateConstructor)(value);
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  return isTypedArray(value) ? value.slice() : value;
}
