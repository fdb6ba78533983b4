/** The properties of a range that matter for balancing. */
export interface SizedRange {
  readonly group: string;
  readonly keys: number;
}

/** One step toward an even distribution of keys. */
export type BalanceStep<R extends SizedRange> =
  | { readonly kind: "split"; readonly range: R }
  | { readonly kind: "move"; readonly range: R; readonly to: string };

/** Groups are balanced if their key counts differ by at most this fraction of the largest. */
const TOLERANCE = 0.1;

/**
 * Chooses the next step: split a range of more than `maxKeys` keys, or else move the range that best
 * evens out the fullest and the emptiest group. Returns undefined if no step helps.
 */
export function nextStep<R extends SizedRange>(
  ranges: readonly R[],
  groups: readonly string[],
  maxKeys: number,
): BalanceStep<R> | undefined {
  const tooLarge = ranges.find(({ keys }) => keys > maxKeys);
  if (tooLarge) return { kind: "split", range: tooLarge };
  const keysOf = (name: string): number =>
    ranges.reduce((sum, { group, keys }) => sum + (group === name ? keys : 0), 0);
  const [emptiest, ...others] = groups.toSorted((a, b) => keysOf(a) - keysOf(b));
  const fullest = others.at(-1);
  if (emptiest === undefined || fullest === undefined) return undefined;
  const difference = keysOf(fullest) - keysOf(emptiest);
  if (difference <= TOLERANCE * keysOf(fullest)) return undefined;
  // Moving as many keys as the difference, or more, would only reverse the imbalance.
  const [best] = ranges
    .filter(({ group, keys }) => group === fullest && keys > 0 && keys < difference)
    .toSorted((a, b) => Math.abs(difference / 2 - a.keys) - Math.abs(difference / 2 - b.keys));
  return best && { kind: "move", range: best, to: emptiest };
}
