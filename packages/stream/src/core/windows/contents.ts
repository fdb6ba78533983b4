import { type Aggregate, applyReduce } from "../state/aggregate.ts";
import { deepCopy } from "../operators/deep-copy.ts";
import type { WindowElement } from "./evictors.ts";

const reducingAggregates = new WeakSet<object>();

/**
 * Turns a reduce function into an aggregate. The accumulator is an array of at most one value,
 * because any value of `T`, even `undefined`, may be a record. The first record is copied, since
 * overlapping windows share it.
 */
export function reducing<T>(reduce: (before: T, value: T) => T): Aggregate<T, T[], T> {
  const fold = (into: T[], value: T): T[] => {
    into[0] = into.length === 0 ? deepCopy(value) : applyReduce(reduce, into[0] as T, value);
    return into;
  };
  const aggregate: Aggregate<T, T[], T> = {
    create: () => [],
    add: fold,
    result: ([value]) => value as T,
    merge: (one, other) => fold(one, other[0] as T),
  };
  reducingAggregates.add(aggregate);
  return aggregate;
}

/** Whether `reducing` made the aggregate. Its function need not be associative. */
export function isReducing(aggregate: object): boolean {
  return reducingAggregates.has(aggregate);
}

/** Collects all values of a window. */
export function valuesOf<T>(): Aggregate<T, T[], readonly T[]> {
  return listOf((values: T[]) => values);
}

/** Collects all values of a window with their timestamps, for evictors. */
export function elementsOf<T>(): Aggregate<WindowElement<T>, WindowElement<T>[], readonly T[]> {
  return listOf((elements: WindowElement<T>[]) => elements.map(({ value }) => value));
}

function listOf<In, Out>(result: (values: In[]) => Out): Aggregate<In, In[], Out> {
  return {
    create: () => [],
    add(values, value) {
      values.push(value);
      return values;
    },
    result,
    merge(one, other) {
      for (const value of other) one.push(value);
      return one;
    },
  };
}
