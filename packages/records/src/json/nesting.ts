/** Half of what a stream's checkpoint can store, and far from the stack limit of `JSON.stringify`. */
const MAX_DEPTH = 500;

/**
 * Throws if the arrays and plain objects of a decoded record are nested too deeply.
 *
 * @param bytes The size of the record's text. A short one needs no check.
 */
export function checkNesting(record: unknown, bytes: number = Infinity): void {
  if (bytes <= MAX_DEPTH || !isDeeperThan(record, MAX_DEPTH)) return;
  throw new Error(`the record is nested more than ${MAX_DEPTH} levels deep`);
}

function isDeeperThan(value: unknown, levels: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  if (Array.isArray(value))
    return levels === 0 || value.some((one) => isDeeperThan(one, levels - 1));
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  if (levels === 0) return true;
  for (const name in value) if (isDeeperThan(value[name as never], levels - 1)) return true;
  return false;
}
