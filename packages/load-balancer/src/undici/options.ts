import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type { Dispatcher } from "undici";
import { isServerFailure } from "../evidence.ts";
import type { PickContext } from "../pick.ts";
import { TIMEOUT } from "../validation.ts";

/**
 * Options for routing, retrying and classifying requests. The callbacks must be synchronous. If one
 * throws or returns a promise, the request fails and is not retried.
 */
export interface BalanceOptions {
  /**
   * The origins that stand for the balanced service, such as `["http://orders"]`. A request to any
   * other origin goes to the host in its URL. Without this option, a request is balanced only if it
   * has no origin or that of an endpoint, and any other fails with `invalid-option`.
   */
  readonly origins?: readonly string[];
  /** Returns the hash key, session affinity or priority of a request. Called once per request. */
  readonly context?: (request: Dispatcher.DispatchOptions) => PickContext | undefined;
  /**
   * Returns whether a request may be sent more than once. Called at most once per request.
   *
   * A PUT or DELETE is not repeated by default, because its first attempt could finish late and undo
   * a later write.
   *
   * @default the request's `idempotent` option, or else true for GET, HEAD, OPTIONS and TRACE
   */
  readonly isIdempotent?: (request: Dispatcher.DispatchOptions) => boolean;
  /**
   * Returns whether a response status counts as a failure of the endpoint. The request is then
   * retried if that is allowed. Otherwise the caller receives the response.
   *
   * @default true for 500 and above, except 501 and 505
   */
  readonly isFailure?: (status: number) => boolean;
  /**
   * Whether a request waits in the balancer's pending queue at the concurrency limit. If false, it
   * fails immediately with `overloaded`.
   *
   * @default true
   */
  readonly waits?: boolean;
  /**
   * Timeout in ms for each attempt, from picking its endpoint until the response headers arrive.
   * It includes connecting and uploading. The attempt then fails with a `TimeoutError`, and the
   * request is retried if that is allowed.
   *
   * @default none
   */
  readonly attemptTimeoutMs?: number;
  /**
   * Largest streamed body, in bytes, that is copied so that an idempotent request can be retried.
   * `fetch` streams every body. A retry is possible once the whole body has been read. 0 disables
   * the copy.
   *
   * @default 65536
   */
  readonly maxRetryBodyBytes?: number;
}

/** Dependencies of `createBalancedDispatcher` and `balance`. */
export interface BalanceDependencies {
  /**
   * Clock for retry delays, hedge delays, `attemptTimeoutMs` and the timeout of `stop`.
   *
   * @default systemClock
   */
  readonly clock?: Clock;
}

export type BalanceSettings = Required<
  Omit<BalanceOptions, "context" | "origins" | "attemptTimeoutMs">
> & {
  readonly origins: ReadonlySet<string> | undefined;
  readonly context: BalanceOptions["context"] | undefined;
  readonly attemptTimeoutMs: number | undefined;
};

const ORIGIN: Rule = {
  expected: 'an origin without a path, such as "http://orders"',
  accepts: (value) =>
    typeof value === "string" && /^https?:\/\/[^/?#@]+\/?$/i.test(value) && URL.canParse(value),
};

export const BALANCER: Rule = is.object("a LoadBalancer", ["pick", "acquire"]);

export const BALANCE_RULES: OptionRules<BalanceOptions> = {
  origins: is.arrayOf(ORIGIN),
  context: is.function,
  isIdempotent: is.function,
  isFailure: is.function,
  waits: is.boolean,
  attemptTimeoutMs: TIMEOUT,
  maxRetryBodyBytes: is.integer({ min: 0 }),
};

export const DEPENDENCY_RULES: OptionRules<BalanceDependencies> = {
  clock: is.clock("setTimer"),
};

/** The safe methods of RFC 9110 §9.2.1. */
const READ_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "TRACE"]);

export function withDefaults(options: BalanceOptions): BalanceSettings {
  return {
    origins: options.origins && new Set(options.origins.map((origin) => new URL(origin).origin)),
    context: options.context,
    isIdempotent: options.isIdempotent ?? isIdempotentByMethod,
    isFailure: options.isFailure ?? isServerFailure,
    waits: options.waits ?? true,
    attemptTimeoutMs: options.attemptTimeoutMs,
    maxRetryBodyBytes: options.maxRetryBodyBytes ?? 65_536,
  };
}

function isIdempotentByMethod({ idempotent, method }: Dispatcher.DispatchOptions): boolean {
  return idempotent ?? READ_METHODS.has(method);
}
