import { types } from "node:util";

/** The kinds of object that replicated state can contain. */
export type ValueKind = "object" | "array" | "map" | "set" | "date" | "bytes";

/**
 * Returns `undefined` for an object that cannot be stored, such as an instance of a class. Avoids
 * `instanceof`, which fails for objects of another realm, such as a Jest sandbox.
 */
export function kindOf(value: object): ValueKind | undefined {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Object.prototype || prototype === null) return "object";
  if (prototype === Array.prototype && Array.isArray(value)) return "array";
  if (prototype === Buffer.prototype && types.isUint8Array(value)) return "bytes";
  if (prototype === Map.prototype && types.isMap(value)) return "map";
  if (prototype === Date.prototype && types.isDate(value)) return "date";
  switch (prototype.constructor?.name) {
    case undefined: {
      // Fastify and some parsers create dictionaries whose prototype is an empty dictionary.
      const isEmpty = Reflect.ownKeys(prototype).length === 0;
      return isEmpty && Object.getPrototypeOf(prototype) === null ? "object" : undefined;
    }
    case "Object":
      return Object.getPrototypeOf(prototype) === null ? "object" : undefined;
    case "Array":
      return Array.isArray(value) ? "array" : undefined;
    case "Map":
      return types.isMap(value) ? "map" : undefined;
    case "Set":
      return types.isSet(value) ? "set" : undefined;
    case "Date":
      return types.isDate(value) ? "date" : undefined;
    case "Buffer":
    case "Uint8Array":
      return types.isUint8Array(value) ? "bytes" : undefined;
    default:
      return undefined;
  }
}

/** V8 removes this check from a `for…in` loop, which then takes a third of the time of `Object.keys`. */
export const hasOwn: (this: object, key: string) => boolean = Reflect.get(
  Object.prototype,
  "hasOwnProperty",
);

export function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/**
 * Whether a value can be stored and is compared by content, as Map keys and Set members must be.
 */
export function isScalar(value: unknown): boolean {
  return !isObject(value) && typeof value !== "function" && typeof value !== "symbol";
}

/** Copies a Date or a byte array. A Buffer remains a Buffer. */
export function copyLeaf(leaf: Date | Uint8Array): Date | Uint8Array {
  if (types.isDate(leaf)) return new Date(leaf.getTime());
  return Buffer.isBuffer(leaf) ? Buffer.from(leaf) : new Uint8Array(leaf);
}

/** Returns an empty object, which has no prototype if `source` has none. */
export function emptyObjectLike(source: object): object {
  return Object.getPrototypeOf(source) === null ? (Object.create(null) as object) : {};
}

const DIGIT_NINE = 0x39;
/** Below this range a gap is small, and above it V8 avoids the gap itself. */
const GAP_INDEX = { min: 16, max: 8_192 };
const LAST_INDEX = 2 ** 32 - 2;

/**
 * V8 stores `{ 950: 1 }` in an array of over 950 slots, which takes a hundred times its measured
 * size. An object that has once had a very high index gets a hash table instead.
 */
function avoidGap(target: object, index: number): void {
  if (!(index >= GAP_INDEX.min && index < GAP_INDEX.max) || Array.isArray(target)) return;
  if (index in target || index - 1 in target || LAST_INDEX in target || types.isProxy(target))
    return;
  Reflect.set(target, LAST_INDEX, 0);
  Reflect.deleteProperty(target, LAST_INDEX);
}

/** Sets an own property. Plain assignment would treat the key `__proto__` as the prototype. */
export function setProperty(target: object, key: string, value: unknown): void {
  if (typeof key === "string" && key.charCodeAt(0) <= DIGIT_NINE) avoidGap(target, Number(key));
  if (key !== "__proto__") (target as Record<string, unknown>)[key] = value;
  else {
    const descriptor = { value, writable: true, enumerable: true, configurable: true };
    Object.defineProperty(target, key, descriptor);
  }
}
