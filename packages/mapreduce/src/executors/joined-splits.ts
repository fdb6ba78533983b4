import type { Split } from "../input/input.ts";

/** A split and the index of the job's source that it belongs to. */
export interface SourceSplit {
  readonly source: number;
  readonly split: Split;
}

/** Opening a file costs as much as reading this many bytes: about 0.5 ms, as measured. */
const OPEN_BYTES = 64 * 2 ** 10;

/**
 * Joins adjacent small splits, because each task has a fixed cost of a few milliseconds. A joined
 * split is at most `maxBytes`, and at most an even share of the input among `tasks`. The order of
 * the splits, and therefore of each key's values, is preserved.
 */
export function joinedSplits(
  splits: readonly SourceSplit[],
  tasks: number,
  maxBytes: number,
): readonly SourceSplit[] {
  if (splits.length <= tasks) return splits;
  const costs = splits.map(({ split }) => costOf(split)).filter(Number.isFinite);
  const maxCost = Math.min(maxBytes, costs.reduce((sum, one) => sum + one, 0) / tasks);
  const joined: { readonly source: number; readonly splits: Split[] }[] = [];
  let cost = 0;
  for (const { source, split } of splits) {
    const last = joined.at(-1);
    cost += costOf(split);
    if (last?.source === source && cost <= maxCost) {
      last.splits.push(split);
    } else {
      joined.push({ source, splits: [split] });
      cost = costOf(split);
    }
  }
  return joined.map(({ source, splits: [first, ...more] }) => {
    return { source, split: more.length === 0 ? first! : { ...first!, more } };
  });
}

/** A split of unknown size gets its own task. */
function costOf({ bytes = Infinity }: Split): number {
  return OPEN_BYTES + bytes;
}
