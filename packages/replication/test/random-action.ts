// oxlint-disable unicorn/no-array-reverse -- The action changes arrays in place.
/** An action that makes arbitrary changes, and independent ways to compare their results. */
import { seededRandom } from "@quorate/runtime";

const SCALARS = [0, -0, 1, 2, 3, 300, 2 ** 30, -7, 0.5, NaN, 5n, true, null, undefined];
SCALARS.push("a", "b", "", "\ud800", "\ufeff", "é", "中".repeat(85), "中".repeat(86));
const NAMES = ["a", "b", "c", "d", "0", "7", "3", "x y"];

const isObject = (value) => typeof value === "object" && value !== null;
const isLeaf = (value) => value instanceof Date || value instanceof Uint8Array;

function childrenOf(object) {
  if (isLeaf(object) || object instanceof Set) return [];
  return object instanceof Map ? [...object.values()] : Object.values(object);
}

/** Returns a function that draws an integer below its argument. */
export function integersOf(seed) {
  const random = seededRandom(String(seed));
  return (limit) => Math.floor(random.next() * limit);
}

export function objectsOf(root) {
  const all = new Set([root]);
  for (const object of all)
    for (const child of childrenOf(object)) if (isObject(child)) all.add(child);
  return all;
}

/** Describes values, identity, order and prototypes. */
export function describeGraph(root) {
  const ids = new Map();
  const name = (value) => {
    if (Object.is(value, -0)) return "-0";
    if (!isObject(value)) return `${typeof value}:${JSON.stringify(String(value))}`;
    if (!ids.has(value)) ids.set(value, ids.size);
    return `#${ids.get(value)}`;
  };
  const contentsOf = (object) => {
    if (object instanceof Date) return [object.getTime()];
    if (object instanceof Map) return [...object].flat();
    return Symbol.iterator in object ? [...object] : Object.entries(object).flat();
  };
  const lines = [name(root)];
  for (const object of ids.keys())
    lines.push(`${object.constructor?.name} ${contentsOf(object).map(name).join()}`);
  return lines.join("\n");
}

export function changeRandomly(state, seed) {
  const below = integersOf(seed);
  const pick = (list) => list[below(list.length)];
  /** Includes objects that have since been removed from the state. */
  const held = [state];
  const hold = (object) => held[held.push(object) - 1];
  const seen = [];

  function find() {
    let object = below(3) ? state : pick(held);
    for (let depth = below(5); depth > 0; depth--) {
      let child;
      if (below(2) && object instanceof Map) child = object.get(pick(SCALARS));
      else if (below(2) && Array.isArray(object)) child = object[below(object.length + 1)];
      else child = childrenOf(object).filter(isObject).at(-below(4));
      if (isObject(child)) object = child;
    }
    return hold(object);
  }

  function value(depth = 0) {
    const some = () => Array.from({ length: below(6) }, () => value(depth + 1));
    if (depth > 1 || below(3) === 0) return below(2) ? pick(SCALARS) : find();
    const create = pick([
      () => Object.fromEntries(some().map((item) => [pick(NAMES), item])),
      () => Object.assign(Object.create(null), { k: value(depth + 1) }),
      some,
      some,
      () => new Map(some().map((item) => [pick(SCALARS), item])),
      () => new Set(some().map(() => pick(SCALARS))),
      () => pick([new Date(below(99)), Buffer.from([below(9), 2, 3]), new Uint8Array(80)]),
    ]);
    return hold(create());
  }

  function derive(array) {
    const [i, j] = [below(array.length + 1), below(array.length + 1)];
    return pick([
      () => array.filter(() => below(4) > 0),
      () => array.map((item, at) => (at === i ? value(2) : item)),
      () => [value(2), ...array.slice(i), ...array.slice(0, j)],
      () => array.toSpliced(i, 1, value(2)),
      () => array.concat(array, array.toReversed()).slice(i, 40),
    ])();
  }

  function changeArray(array) {
    const [i, j] = [below(array.length + 1), below(array.length + 1)];
    const rank = (item) => (isObject(item) ? childrenOf(item).length : String(item).length);
    pick([
      () => array.push(value(), value()),
      () => array.unshift(value()),
      () => hold([array.pop()]),
      () => hold([array.shift()]),
      () => hold(array.splice(i, below(3), ...Array.from({ length: below(4) }, () => value(2)))),
      () => array.sort((a, b) => rank(a) - rank(b)),
      () => array.reverse(),
      () => (array[i] = value()),
      () => (array.length = Math.max(i, j)),
      () => array.copyWithin(i, j),
      () => array.fill(value(), i, j),
      () => array.forEach((item, at, all) => seen.push(rank(item), at === i && rank(all.pop()))),
      () => seen.push(array.findIndex(isObject), array.some(isLeaf), array.every(isObject)),
    ])();
    seen.push(array.length);
  }

  function changeCollection(collection) {
    const put = (key) =>
      collection instanceof Map ? collection.set(key, value()) : collection.add(key);
    const key = below(2) && collection.size ? pick([...collection.keys()]) : pick(SCALARS);
    const changeWhileIterating = () => {
      let count = 0;
      for (const each of collection.keys()) {
        seen.push(Object.is(each, -0) ? 0 : each);
        if (below(3) === 0) collection.delete(each);
        if (count++ < 2) put(pick(SCALARS));
      }
    };
    pick([
      () => put(key),
      () => put(key),
      () => seen.push(collection.delete(key)),
      () => [collection.delete(key), put(key)],
      changeWhileIterating,
      () => collection.forEach((item, each) => seen.push(each, isObject(item) || item)),
      () => below(4) === 0 && collection.clear(),
    ])();
    seen.push(collection.size, collection.has(key));
  }

  function changeObject(object) {
    const key = pick(NAMES);
    const old = object[key];
    if (Array.isArray(old) && below(2)) {
      if (below(2)) changeArray(old);
      object[key] = derive(old);
    } else if (typeof old === "string" && below(3)) object[key] = old + pick(["b", "\udc00"]);
    else if (below(2)) object[key] = value();
    else {
      delete object[key];
      if (object === state || below(2)) object[key] = old;
    }
    seen.push(Object.keys(object).join());
  }

  for (let steps = 1 + below(8); steps > 0; steps--) {
    const object = find();
    if (object instanceof Date) object.setTime(below(1_000));
    else if (object instanceof Uint8Array)
      for (let count = below(4); count >= 0; count--) object[below(object.length)] = below(3);
    else if (object instanceof Map || object instanceof Set) changeCollection(object);
    else if (Array.isArray(object)) changeArray(object);
    else changeObject(object);
  }
  const result = [seen, find()];
  const ending = below(10);
  if (ending === 0) throw new Error("planned");
  if (ending > 1) return result;
  // This fails only at the commit, after other writes have been encoded.
  state.unstorable = [1, new URL("a:b")];
  return 0;
}
