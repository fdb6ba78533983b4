/**
 * Returns a function that tests whether a key starts with one of `prefixes`. A test costs one
 * lookup per distinct length, however many prefixes there are.
 */
export function prefixMatcher(prefixes: readonly string[]): (key: string) => boolean {
  const all = new Set(prefixes);
  const lengths = [...new Set(prefixes.map(({ length }) => length))];
  return (key) => lengths.some((length) => all.has(key.slice(0, length)));
}
