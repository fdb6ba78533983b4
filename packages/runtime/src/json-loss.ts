/**
 * The check of every package that stores users' values as JSON. A value passes if its data survive,
 * although its types may not: a `Date` becomes a string, an instance becomes its `toJSON()` or its
 * properties, and `undefined` and functions are omitted.
 */

/**
 * Describes the first part of a value that `JSON.stringify` writes as `null`, as `{}` or as an
 * object of indexes. The value must have no cycle.
 *
 * @param allowsNull Passes `NaN`, `Infinity` and an invalid `Date`, which are written as `null`.
 */
export function findJsonLoss(value: unknown, allowsNull?: boolean): string | undefined {
  if (typeof value !== "object" || value === null || !hasToJson(value))
    return findInData(value, allowsNull);
  if (value instanceof Date)
    return allowsNull || !Number.isNaN(value.getTime()) ? undefined : "an invalid Date";
  // A Buffer converts itself to an array of bytes, which need not be built again.
  return ArrayBuffer.isView(value) ? undefined : findInData(value.toJSON(""), allowsNull);
}

function findInData(value: unknown, allowsNull?: boolean): string | undefined {
  if (typeof value === "number")
    return allowsNull || Number.isFinite(value) ? undefined : String(value);
  if (typeof value !== "object" || value === null) return undefined;
  if (Array.isArray(value)) return findInArray(value, allowsNull);
  if (value.constructor !== Object && isOpaque(value)) {
    return `a value of type ${value.constructor?.name || "Iterator"}`;
  }
  for (const name in value) {
    const member: unknown = (value as Record<string, unknown>)[name];
    if (typeof member === "string" || Number.isFinite(member)) continue;
    const loss = Object.hasOwn(value, name) ? findJsonLoss(member, allowsNull) : undefined;
    if (loss !== undefined) return `${loss} in the property "${name}"`;
  }
  return undefined;
}

function findInArray(array: readonly unknown[], allowsNull?: boolean): string | undefined {
  for (let index = 0; index < array.length; index++) {
    const element = array[index];
    if (typeof element === "string" || Number.isFinite(element)) continue;
    const loss = findJsonLoss(element, allowsNull);
    if (loss !== undefined) return loss;
  }
  return undefined;
}

/**
 * Whether an object's data are not in its properties, as in a `Set`, an error, a promise, an
 * iterator, or an instance that has only getters for private fields. Ignores `toJSON`.
 */
export function isOpaque(value: object): boolean {
  if (ArrayBuffer.isView(value) || value instanceof Error || Error.isError(value)) return true;
  if (value instanceof Map || value instanceof Set) return true;
  if (Array.isArray(value)) return false;
  if (Symbol.iterator in value || Symbol.toStringTag in value)
    return Object.values(value).every((each) => each === undefined || typeof each === "function");
  if (Object.keys(value).length > 0) return false;
  const members = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(value) ?? {});
  return Object.entries(members).some(([name, member]) => "get" in member && name !== "__proto__");
}

export function hasToJson(value: object): value is { toJSON(key?: string): unknown } {
  return typeof (value as { readonly toJSON?: unknown }).toJSON === "function";
}
