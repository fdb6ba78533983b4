/**
 * Gives actions a source text that does not depend on the compiler. Nodes exchange a hash of that
 * text, and its length changes the timing of a slow link, so a seed that fails in a bundle would
 * not fail when it is replayed from source.
 *
 * @param showsEdit Whether the text differs, as it does unless only a constant has changed.
 */
export function withFixedSource<A extends Record<string, (...args: never[]) => unknown>>(
  actions: A,
  showsEdit: boolean = false,
): A {
  const entries = Object.entries(actions).map(([name, action]) => {
    function fixed(this: unknown, ...args: never[]): unknown {
      return action.apply(this, args);
    }
    return [
      name,
      Object.assign(fixed, {
        toString: () => `the ${showsEdit ? "edited" : "source"} of ${name}(){}`,
      }),
    ];
  });
  return Object.fromEntries(entries) as A;
}
