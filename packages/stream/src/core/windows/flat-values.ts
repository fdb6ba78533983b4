/** A larger accumulator costs more to copy and compare than a slice saves. */
const MAX_FIELDS = 16;
/** The sum of two integers up to this size is exact. */
const MAX_INTEGER = 2 ** 52;

type Fields = Record<string, unknown>;

/**
 * Whether a value is a primitive, or a small plain object or array of primitives, and has no number
 * whose sums depend on the order of addition.
 */
export function isFlatAndExact(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return value !== undefined && isExact(value);
  if (value.constructor !== Object && value.constructor !== Array) return false;
  let fields = 0;
  for (const name in value)
    if (++fields > MAX_FIELDS || !isExact((value as Fields)[name])) return false;
  return true;
}

function isExact(value: unknown): boolean {
  if (typeof value === "number") return Number.isInteger(value) && Math.abs(value) <= MAX_INTEGER;
  return typeof value !== "object" || value === null;
}

export function flatCopy<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  return Array.isArray(value) ? (value.slice() as T) : { ...value };
}

/** Whether `other` equals a flat value, including the order of its fields. */
export function equalsFlat(flat: unknown, other: unknown): boolean {
  if (typeof flat !== "object" || flat === null) return Object.is(flat, other);
  if (other?.constructor !== flat.constructor) return false;
  const names = Object.keys(other);
  let at = 0;
  for (const name in flat) {
    if (name !== names[at++]) return false;
    if (!Object.is((flat as Fields)[name], (other as Fields)[name])) return false;
  }
  return at === names.length;
}
