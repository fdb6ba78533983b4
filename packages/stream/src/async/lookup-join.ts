import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { checkFunction } from "../base/check-function.ts";
import { POSITIVE_OR_INFINITY } from "../base/check-values.ts";
import type { Channel } from "../core/channels/channel.ts";
import type { OperatorContext } from "../core/operators/operator-context.ts";
import { validate } from "../base/stream-error.ts";
import { rejectingPromises } from "../base/check-results.ts";
import {
  ASYNC_RULES,
  type AsyncMapOptions,
  checkAsyncOptions,
  type CheckedAsyncOptions,
} from "./async-map-options.ts";
import { AsyncMapOperator } from "./async-map.ts";
import type { CallContext } from "./attempt.ts";
import { isPromiseLike } from "../base/is-promise-like.ts";
import { LookupCache, type LookupCacheOptions } from "./lookup-cache.ts";

/** Options for `lookupJoin`, which joins records with an external table. */
export interface LookupJoin<T, K, Found, Out> extends AsyncMapOptions<T, Out> {
  /** Returns the key to look up. The cache compares keys as a `Map` does. */
  readonly keyOf: (value: T) => K;
  /** Fetches the current value for a key. A replay after a crash may find a different value. */
  readonly lookUp: (key: K, context: CallContext) => Found | PromiseLike<Found>;
  /** Combines a record with the value that was found. */
  readonly join: (value: T, found: Found) => Out;
  /**
   * Caches values in each subtask. The cache is not checkpointed.
   *
   * @default no cache
   */
  readonly cache?: LookupCacheOptions;
}

type CheckedLookupJoin<T, K, Found, Out> = LookupJoin<T, K, Found, Out> &
  CheckedAsyncOptions<T, Out>;

const RULES: OptionRules<LookupJoin<unknown, unknown, unknown, unknown>> = {
  ...ASYNC_RULES,
  keyOf: required(is.function),
  lookUp: required(is.function),
  join: required(is.function),
  cache: is.options<LookupCacheOptions>({
    maxEntries: required(is.integer({ min: 0 })),
    ttlMs: POSITIVE_OR_INFINITY,
  }),
};

/** @throws {StreamError} `invalid-option` */
export function checkLookupJoin<T, K, Found, Out>(
  options: LookupJoin<T, K, Found, Out>,
): CheckedLookupJoin<T, K, Found, Out> {
  const { keyOf, lookUp, join, cache, ...rest } = validate.options("lookupJoin", options, RULES);
  checkFunction("keyOf", keyOf);
  return {
    ...checkAsyncOptions(rest),
    keyOf: rejectingPromises("keyOf", keyOf),
    lookUp,
    join,
    ...(cache && { cache }),
  };
}

export function lookupJoinOperator<T, K, Found, Out>(
  context: OperatorContext,
  next: Channel<Out>,
  lookup: CheckedLookupJoin<T, K, Found, Out>,
): AsyncMapOperator<T, Out> {
  const { keyOf, lookUp, join, cache: cacheOptions = { maxEntries: 0 } } = lookup;
  const cache = new LookupCache<K, Found>(cacheOptions);
  const { processingTime } = context;
  const call = (value: T, attempt: CallContext): Out | PromiseLike<Out> => {
    const key = keyOf(value);
    const found = cache.get(
      key,
      processingTime.nowMs,
      () => lookUp(key, attempt),
      () => attempt.signal,
    );
    if (isPromiseLike(found)) return found.then((resolved) => join(value, resolved));
    return join(value, found);
  };
  return new AsyncMapOperator(context, next, call, lookup);
}
