/** More arguments than this could overflow the stack. */
const MAX_SPREAD = 10_000;

/** Same as `array.splice(start, count, ...items)`, for any number of items. */
export function replaceRange(
  array: unknown[],
  start: number,
  count: number,
  items: readonly unknown[],
): void {
  const overwritten = start + count >= array.length ? items.length : Math.min(count, items.length);
  for (let at = 0; at < overwritten; at++) array[start + at] = items[at];
  if (count > overwritten) array.splice(start + overwritten, count - overwritten);
  for (let at = overwritten; at < items.length; at += MAX_SPREAD) {
    array.splice(start + at, 0, ...items.slice(at, at + MAX_SPREAD));
  }
}
