import { expect, test } from "vitest";
import { runQuery } from "../src/replicate/state/run-action.ts";
import { applyAction } from "./plain-calls.ts";
import { describeGraph, integersOf } from "./random-action.ts";

const FIRST_SEED = 1_000 * Number(process.env["QUORATE_SEED"] ?? 1);
const NAMES = Object.getOwnPropertyNames(Array.prototype).filter(
  (name) => name !== "constructor" && name !== "length",
);
const TAKES_FUNCTION = /^(find|some|every|filter|map|flatMap|forEach|reduce)/;
const SCALARS = [0, -0, 1, 2, -1, -3, 1.5, 9, NaN, Infinity, "1", "a", null, undefined];

function createState(seed) {
  const below = integersOf(seed);
  const items = [...SCALARS, { n: 1 }, { n: 2 }, [1, [2]]];
  return { list: Array.from({ length: below(8) }, () => items[below(items.length)]) };
}

/** Calls a method with arbitrary arguments. Its callback may shorten the array. */
function callRandomly({ list }, name, seed) {
  const below = integersOf(seed + 0.5);
  const seen = [];
  const args = Array.from({ length: below(4) }, () =>
    below(3) ? SCALARS[below(SCALARS.length)] : list[below(8)],
  );
  if (/sort/i.test(name)) args[0] = undefined;
  if (TAKES_FUNCTION.test(name)) {
    args[0] = (...given) => {
      seen.push(given);
      if (below(6) === 0) list.pop();
      return [false, false, given[0], [given[0], 1]][below(4)];
    };
  }
  try {
    const result = list[name](...args);
    return [result?.next ? [...result] : result, seen, list];
  } catch (error) {
    return error.name;
  }
}

test.each(NAMES)("%s on a view works as on a plain array, in actions and in queries", (name) => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + 60; seed++) {
    const call = (root) => callRandomly(root, name, seed);
    const [state, model] = [createState(seed), createState(seed)];
    const expected = describeGraph(call(model));
    const inAction = applyAction(state, call).value;
    expect(describeGraph(inAction), `action in ${seed}`).toBe(expected);
    expect(describeGraph(state), `state in ${seed}`).toBe(describeGraph(model));
    const queried = createState(seed);
    applyAction(queried, () => {}); // Records which objects are shared.
    expect(describeGraph(runQuery(queried, call)), `query in ${seed}`).toBe(expected);
    expect(describeGraph(queried), `queried state in ${seed}`).toBe(
      describeGraph(createState(seed)),
    );
  }
});
