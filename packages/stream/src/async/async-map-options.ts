import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { checkFunction } from "../base/check-function.ts";
import { POSITIVE_OR_INFINITY } from "../base/check-values.ts";
import { validate } from "../base/stream-error.ts";
import { rejectingPromises } from "../base/check-results.ts";
import type { CallContext } from "./attempt.ts";

/**
 * Computes one result for a record, as a promise or directly. The call is repeated after a crash, a
 * timeout or a failure, so its side effects should be idempotent.
 */
export type AsyncCall<In, Out> = (value: In, context: CallContext) => Out | PromiseLike<Out>;

export interface AsyncMapOptions<In, Out> {
  /**
   * With `"unordered"`, a result is emitted as soon as its call returns. Records and watermarks
   * never overtake each other in either mode.
   *
   * @default "ordered"
   */
  readonly order?: "ordered" | "unordered";
  /**
   * Maximum number of concurrent calls, at least 1. Reading pauses while a record waits for a free
   * slot, or while 100 times this many records and watermarks wait behind a slow call.
   *
   * @default 100
   */
  readonly maxInFlight?: number;
  /**
   * Timeout per attempt, in ms of processing time. It is checked at each tick of the run. With or
   * without it, a call that is outstanding for two minutes causes a process warning.
   *
   * @default Infinity
   */
  readonly timeoutMs?: number;
  /**
   * Maximum number of attempts after the first.
   *
   * @default 0
   */
  readonly maxRetries?: number;
  /**
   * Delay before each retry, in ms of processing time.
   *
   * @default 0
   */
  readonly retryDelayMs?: number;
  /**
   * Returns the result for a record whose last attempt failed. `error` is the reason for the
   * rejection, or a `StreamError` with the code `timeout`.
   *
   * @default the operator's error policy handles the record
   */
  readonly onFailure?: (value: In, error: unknown) => Out;
}

export type CheckedAsyncOptions<In, Out> = Required<Omit<AsyncMapOptions<In, Out>, "onFailure">> &
  Pick<AsyncMapOptions<In, Out>, "onFailure">;

export const ASYNC_RULES: OptionRules<AsyncMapOptions<unknown, unknown>> = {
  order: is.oneOf("ordered", "unordered"),
  maxInFlight: is.integer({ min: 1 }),
  timeoutMs: POSITIVE_OR_INFINITY,
  maxRetries: is.integer({ min: 0 }),
  retryDelayMs: is.number({ min: 0 }),
  onFailure: is.function,
};

/**
 * Validates the options and applies the defaults.
 *
 * @throws {StreamError} `invalid-option`
 */
export function checkAsyncOptions<In, Out>(
  options: AsyncMapOptions<In, Out>,
): CheckedAsyncOptions<In, Out> {
  const given = validate.options("asyncMap", options, ASYNC_RULES);
  if (given.onFailure) checkFunction("onFailure", given.onFailure);
  return {
    order: "ordered",
    maxInFlight: 100,
    timeoutMs: Infinity,
    maxRetries: 0,
    retryDelayMs: 0,
    ...given,
    ...(given.onFailure && { onFailure: rejectingPromises("onFailure", given.onFailure) }),
  };
}
