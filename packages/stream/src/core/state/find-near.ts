/**
 * Returns the index of the only matching item, or -1. It searches outward from `from`, because the
 * panes and timers of a record's sliding windows are next to each other, in either order.
 */
export function findNear<T>(
  items: readonly T[],
  from: number,
  matches: (item: T) => boolean,
): number {
  const { length } = items;
  let down = Math.min(from, length - 1);
  for (let up = down + 1; down >= 0 || up < length; down--, up++) {
    if (down >= 0 && matches(items[down] as T)) return down;
    if (up < length && matches(items[up] as T)) return up;
  }
  return -1;
}
