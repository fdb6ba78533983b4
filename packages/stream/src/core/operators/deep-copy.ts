import { isArrayBuffer, isDataView, isDate, isMap, isSet, isTypedArray } from "node:util/types";
import { hasMethods } from "../state/has-methods.ts";

/** The copy of each object so far. Most values are flat, so only a nested object creates the map. */
type Copies = Map<object, object> | undefined;

/**
 * Copies plain objects, arrays, maps, sets, dates and typed arrays at any depth, so that modifying
 * `value` does not change the result. An object that occurs twice is copied once. Like a checkpoint,
 * it also copies instances of classes without methods. Other instances are shared.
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
  if (prototype === null || prototype === Object.prototype || isDataInstance(value, prototype))
    return withCopiedFields(value, Object.setPrototypeOf({ ...value }, prototype), copies);
  if (isMap(value) && !hasMethods(prototype)) {
    const copy: Map<unknown, unknown> = Object.setPrototypeOf(new Map(), prototype);
    copies.set(value, copy);
    for (const [key, one] of value) copy.set(copyOf(key, copies), copyOf(one, copies));
    return copy;
  }
  if (isSet(value) && !hasMethods(prototype)) {
    const copy: Set<unknown> = Object.setPrototypeOf(new Set(), prototype);
    copies.set(value, copy);
    for (const one of value) copy.add(copyOf(one, copies));
    return copy;
  }
  const copy = copyOfLeaf(value, prototype);
  copies.set(value, copy);
  return copy;
}

/** Whether `value` consists only of its fields. A function among them would refer to the original. */
function isDataInstance(value: object, prototype: object): boolean {
  return (
    !hasMethods(prototype) &&
    Object.prototype.toString.call(value) === "[object Object]" &&
    Object.values(value).every((field) => typeof field !== "function")
  );
}

function copyOfLeaf(value: object, prototype: object): object {
  // A subclass of `Date` has a longer prototype chain, and is shared.
  if (isDate(value) && Object.getPrototypeOf(prototype) === Object.prototype)
    return new (value.constructor as DateConstructor)(value);
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  if (isArrayBuffer(value) || isDataView(value)) return structuredClone(value);
  return isTypedArray(value) ? value.slice() : value;
}
