/**
 * Gives actions a source text that does not depend on the compiler. Nodes exchange a hash of that
 * text, and its length changes the timing of a slow link, so a seed that fails in a bundle would
 * not fail when it is replayed from source.
 */
export function withFixedSource<A extends Record<string, (...args: never[]) => unknown>>(
  actions: A,
): A {
  const entries = Object.entries(actions).map(([name, action]) => {
    function fixed(this: unknown, ...args: never[]): unknown {
      return action.apply(this, args);
    }
    return [name, Object.assign(fixed, { toString: () => `the source of ${name}(){}` })];
  });
  return Object.fromEntries(entries) as A;
}
