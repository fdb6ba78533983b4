/** Default number of layers at which the newer ones are merged. */
export const MAX_LAYERS = 12;

/**
 * Returns the index of the first layer to merge, or `undefined` below `maxLayers`. `bytes` has the
 * layers' sizes, oldest first.
 *
 * The merge extends backwards while the preceding layer is less than twice as large as the merged
 * ones together. A byte is therefore rewritten about once each time the state doubles, and a
 * restore reads at most about twice the size of the state.
 */
export function mergeFrom(bytes: readonly number[], maxLayers: number): number | undefined {
  if (bytes.length < maxLayers) return undefined;
  let from = bytes.length - 2;
  let together = (bytes[from] as number) + (bytes[from + 1] as number);
  while (from > 0 && (bytes[from - 1] as number) < 2 * together) {
    from--;
    together += bytes[from] as number;
  }
  return from;
}
