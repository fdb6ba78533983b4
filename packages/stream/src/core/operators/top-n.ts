import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { ProcessFactory } from "./process.ts";
import type { Key } from "../state/key-groups.ts";
import type { TimeToLive } from "../state/time-to-live.ts";
import { checkFunction } from "../../base/check-function.ts";
import { formatValue, TTL_OPTION } from "../../base/check-values.ts";
import { StreamError, validate } from "../../base/stream-error.ts";

export interface TopNOptions<T> {
  /** Number of records to rank for each key, at least 1. */
  readonly n: number;
  /** Returns a record's score. Higher is better, and the earlier record wins a tie. */
  readonly scoreOf: (value: T) => number;
  /**
   * When a key's ranking expires.
   *
   * @default never
   */
  readonly ttl?: TimeToLive;
}

/** A record that entered the top `n` of its key. */
export interface Ranked<K, T> {
  readonly key: K;
  /** The rank on arrival, from 1 to `n`. Records that move down are not emitted again. */
  readonly rank: number;
  readonly value: T;
}

const RULES: OptionRules<TopNOptions<unknown>> = {
  n: required(is.integer({ min: 1 })),
  scoreOf: required(is.function),
  ttl: TTL_OPTION,
};

/**
 * Emits each record that is among the `n` best of its key so far. There are no retractions: the
 * final top `n` of a key are the `n` best of its emitted records.
 */
export function topN<K extends Key, T>(
  options: TopNOptions<T>,
): ProcessFactory<K, T, Ranked<K, T>> {
  const { n, scoreOf, ttl } = validate.options("topN", options, RULES);
  checkFunction("scoreOf", scoreOf);
  return (context) => {
    const best = context.state.value<T[]>("best", ttl);
    return {
      onRecord(value) {
        const values = best.get() ?? [];
        const score = scoreOf(value);
        if (typeof score !== "number" || Number.isNaN(score)) {
          const message = `the score must be a number, not ${formatValue(score)}`;
          throw new StreamError("record-failed", message);
        }
        let at = values.length;
        while (at > 0 && scoreOf(values[at - 1] as T) < score) at--;
        if (at === n) return;
        values.splice(at, 0, value);
        if (values.length > n) values.pop();
        best.set(values);
        context.emit({ key: context.key, rank: at + 1, value });
      },
    };
  };
}
