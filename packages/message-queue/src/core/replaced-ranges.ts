// The messages of a partition that later jobs with the same ID have replaced, and that every group
// of workers skips. Adjacent ranges are merged, so their number depends on the messages between
// them, and not on the number of replacements.
import { firstWhere, type Partition, type ReplacedRange } from "./state.ts";

export function isReplaced(
  partition: Pick<Partition, "replaced"> | undefined,
  offset: number,
): boolean {
  return partition?.replaced !== undefined && nextUnreplaced(partition, offset) > offset;
}

/** Returns the first offset from `offset` on that is not replaced. */
export function nextUnreplaced(
  { replaced = [] }: Pick<Partition, "replaced">,
  offset: number,
): number {
  const range = replaced[firstWhere(replaced, ([, end]) => end > offset)];
  return range && range[0] <= offset ? range[1] : offset;
}

export function addReplaced(partition: Partition, offset: number, hasLongDelay: boolean): void {
  const ranges = (partition.replaced ??= []);
  const at = firstWhere(ranges, ([, end]) => end >= offset);
  const adjacent = ranges.slice(at, at + 2).filter(([first]) => first <= offset + 1);
  const merged = adjacent.reduce<ReplacedRange>(
    (a, b) => [Math.min(a[0], b[0]), Math.max(a[1], b[1]), a[2] + b[2]],
    [offset, offset + 1, Number(hasLongDelay)],
  );
  ranges.splice(at, adjacent.length, merged);
}

/**
 * Counts the replaced messages from `from` up to but not including `to`. `longDelays` is an upper
 * bound if one of these offsets divides a range that has both long and short delays.
 */
export function countReplaced(
  { replaced = [] }: Pick<Partition, "replaced">,
  from: number,
  to: number,
): { readonly all: number; readonly longDelays: number } {
  const counts = { all: 0, longDelays: 0 };
  for (let at = firstWhere(replaced, ([, end]) => end > from); at < replaced.length; at++) {
    const [first, end, longDelays] = replaced[at]!;
    const overlap = Math.min(end, to) - Math.max(first, from);
    if (overlap <= 0) break;
    counts.all += overlap;
    counts.longDelays += Math.min(overlap, longDelays);
  }
  return counts;
}
