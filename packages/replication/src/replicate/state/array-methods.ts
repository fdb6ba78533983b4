/**
 * Array methods for views. The native ones would go through a proxy twice for each element, and
 * convert each index to a string.
 */
import { FastIterator } from "./fast-iterator.ts";

/** The contents behind the view of an array. */
export interface Elements {
  readonly length: number;
  at(index: number): unknown;
}

type Callback = (item: unknown, index: number, array: object) => unknown;
type Search = "find" | "findIndex" | "some" | "every";
type Visit = "filter" | "map" | "forEach";

/** Returns the method `key` of a view, if it is one that may end before the last element. */
export function searchMethod(key: string | symbol, elements: Elements, view: object): unknown {
  if (key === Symbol.iterator || key === "values") return () => new ElementIterator(elements);
  if (key !== "find" && key !== "findIndex" && key !== "some" && key !== "every") return undefined;
  return (test: Callback, receiver?: unknown) => search(key, test.bind(receiver), elements, view);
}

/** Returns the method `key` of a view, if it is one that passes each element to a callback. */
export function visitMethod(key: string | symbol, elements: Elements, view: object): unknown {
  if (key !== "filter" && key !== "map" && key !== "forEach") return undefined;
  return (use: Callback, receiver?: unknown) => visit(key, use.bind(receiver), elements, view);
}

function search(method: Search, test: Callback, elements: Elements, view: object): unknown {
  const skipsRemoved = method === "some" || method === "every";
  for (let index = 0, { length } = elements; index < length; index++) {
    if (skipsRemoved && index >= elements.length) break;
    const item = elements.at(index);
    if (Boolean(test(item, index, view)) === (method === "every")) continue;
    return { find: item, findIndex: index, some: true, every: false }[method];
  }
  return { find: undefined, findIndex: -1, some: false, every: true }[method];
}

function visit(method: Visit, use: Callback, elements: Elements, view: object): unknown {
  const { length } = elements;
  const results: unknown[] = [];
  for (let index = 0; index < length && index < elements.length; index++) {
    const item = elements.at(index);
    const result = use(item, index, view);
    if (method === "map") results.push(result);
    else if (method === "filter" && result) results.push(item);
  }
  if (method === "map") results.length = length;
  return method === "forEach" ? undefined : results;
}

class ElementIterator extends FastIterator {
  readonly #elements: Elements;
  #next = 0;
  #isDone = false;

  constructor(elements: Elements) {
    super();
    this.#elements = elements;
  }

  next(): IteratorResult<unknown> {
    const done = (this.#isDone ||= this.#next >= this.#elements.length);
    return { done, value: done ? undefined : this.#elements.at(this.#next++) };
  }
}
