/**
 * Array methods for views. The native ones would go through a proxy twice for each element, and
 * convert each index to a string.
 */
import { FastIterator } from "./fast-iterator.ts";
import { isObject } from "./value-kind.ts";

/** The contents behind the view of an array. */
export interface Elements {
  readonly length: number;
  /** The present elements. Objects among them must not reach the user's code. */
  readonly stored: readonly unknown[];
  at(index: number): unknown;
  slice(start: number, end: number): unknown[];
}

type Callback = (item: unknown, index: number, array: object) => unknown;
type Reducer = (sum: unknown, item: unknown, index: number, array: object) => unknown;
type Method = (elements: Elements, view: object, args: unknown[], name: never) => unknown;
type Search = "find" | "findIndex" | "findLast" | "findLastIndex" | "some" | "every";

const NATIVE = Array.prototype as unknown as Record<PropertyKey, (...args: unknown[]) => unknown>;

const METHODS = new Map<string | symbol, Method>();
for (const [method, names] of [
  [iterate, [Symbol.iterator, "values", "entries", "keys"]],
  [search, ["find", "findIndex", "findLast", "findLastIndex", "some", "every"]],
  [visit, ["filter", "map", "flatMap", "forEach"]],
  [reduce, ["reduce", "reduceRight"]],
  [locate, ["includes", "indexOf", "lastIndexOf"]],
  [runOnCopy, ["concat", "flat", "toReversed", "toSorted", "toSpliced", "with"]],
  [slice, ["slice"]],
  [join, ["join"]],
] as const)
  for (const name of names) METHODS.set(name, method);

/** Returns the method `key` of a view, if it changes nothing and has a faster form. */
export function readingMethod(key: string | symbol, elements: Elements, view: object): unknown {
  const method = METHODS.get(key);
  if (!method) return undefined;
  return function (this: unknown, ...args: unknown[]): unknown {
    if (this !== view) return Reflect.apply(NATIVE[key]!, this, args);
    return method(elements, view, args, key as never);
  };
}

/** Converts an argument such as those of `slice` to a position. */
export function positionOf(given: unknown, length: number, fallback: number): number {
  const offset = given === undefined ? fallback : Math.trunc(Number(given)) || 0;
  return offset < 0 ? Math.max(0, length + offset) : Math.min(offset, length);
}

function slice(elements: Elements, _view: object, [from, to]: unknown[]): unknown[] {
  const { length } = elements;
  return elements.slice(positionOf(from, length, 0), positionOf(to, length, length));
}

function runOnCopy(elements: Elements, _view: object, args: unknown[], name: string): unknown {
  return NATIVE[name]!.apply(elements.slice(0, elements.length), args);
}

function join({ stored }: Elements, view: object, args: unknown[]): unknown {
  return NATIVE["join"]!.apply(stored.some(isObject) ? view : stored, args);
}

function locate(elements: Elements, view: object, args: unknown[], name: string): unknown {
  return NATIVE[name]!.apply(isObject(args[0]) ? view : elements.stored, args);
}

function search(elements: Elements, view: object, args: unknown[], name: Search): unknown {
  const test = (args[0] as Callback).bind(args[1]);
  const skipsRemoved = name === "some" || name === "every";
  const isBackward = name === "findLast" || name === "findLastIndex";
  const givesIndex = name === "findIndex" || name === "findLastIndex";
  for (let step = 0, { length } = elements; step < length; step++) {
    const index = isBackward ? length - 1 - step : step;
    if (skipsRemoved && index >= elements.length) break;
    const item = elements.at(index);
    if (Boolean(test(item, index, view)) === (name === "every")) continue;
    return skipsRemoved ? name === "some" : givesIndex ? index : item;
  }
  return skipsRemoved ? name === "every" : givesIndex ? -1 : undefined;
}

function visit(elements: Elements, view: object, args: unknown[], name: string): unknown {
  const use = (args[0] as Callback).bind(args[1]);
  const { length } = elements;
  const results: unknown[] = [];
  for (let index = 0; index < length && index < elements.length; index++) {
    const item = elements.at(index);
    const result = use(item, index, view);
    if (name === "forEach") continue;
    if (name === "filter") {
      if (result) results.push(item);
    } else if (name === "flatMap" && Array.isArray(result))
      result.forEach((one) => results.push(one));
    else results.push(result);
  }
  if (name === "map") results.length = length;
  return name === "forEach" ? undefined : results;
}

function reduce(elements: Elements, view: object, args: unknown[], name: string): unknown {
  const { length } = elements;
  if (length === 0 || typeof args[0] !== "function") return NATIVE[name]!.apply([], args);
  const combine = args[0] as Reducer;
  let sum = args[1];
  for (let step = 0; step < length; step++) {
    const index = name === "reduce" ? step : length - 1 - step;
    if (index >= elements.length) continue;
    const item = elements.at(index);
    sum = step === 0 && args.length < 2 ? item : combine(sum, item, index, view);
  }
  return sum;
}

function iterate(elements: Elements, _view: object, _args: unknown[], name: unknown): unknown {
  return new ElementIterator(elements, name);
}

class ElementIterator extends FastIterator {
  readonly #elements: Elements;
  readonly #part: unknown;
  #next = 0;
  #isDone = false;

  constructor(elements: Elements, part: unknown) {
    super();
    this.#elements = elements;
    this.#part = part;
  }

  next(): IteratorResult<unknown> {
    const done = (this.#isDone ||= this.#next >= this.#elements.length);
    return { done, value: done ? undefined : this.#itemAt(this.#next++) };
  }

  #itemAt(index: number): unknown {
    if (this.#part === "keys") return index;
    const item = this.#elements.at(index);
    return this.#part === "entries" ? [index, item] : item;
  }
}
