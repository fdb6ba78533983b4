import { is, type OptionRules, required } from "@quorate/runtime/options/internal";

/**
 * A server's behavior over time: speed changes, pauses and failures. The plan is fixed before the
 * run, so every policy faces the same conditions.
 */
export interface ServerPlan {
  /** Speed relative to a server that needs `meanServiceMs` per request. Greater than 0. */
  readonly speed: number;
  /** Speed changes, sorted by time. Each lasts until the next. Speed 0 pauses the server. */
  readonly changes?: readonly SpeedChange[];
  /** Failure periods, sorted by time. Requests that fail do not enter the server's queue. */
  readonly failures?: readonly FailureSpan[];
}

/** A change in a server's speed. */
export interface SpeedChange {
  readonly fromMs: number;
  readonly speed: number;
}

/** A period in which a server fails every request. */
export interface FailureSpan {
  readonly fromMs: number;
  readonly untilMs: number;
  /**
   * Time until the client sees the error, in ms. It is short for a refused connection, and equals
   * the client's timeout for a black hole, which accepts connections and never responds.
   */
  readonly afterMs: number;
}

/** The servers, the clients and the load of a simulation. */
export interface Scenario {
  readonly name: string;
  readonly clients: number;
  readonly servers: readonly ServerPlan[];
  /** Mean service time at speed 1, in ms. Service times are exponentially distributed. */
  readonly meanServiceMs: number;
  /** Total request rate. Arrivals are a Poisson process, spread evenly over the clients. */
  readonly requestsPerSecond: number;
  readonly durationMs: number;
  /** Requests that arrive before this time train the policies but are not measured. */
  readonly warmUpMs: number;
  /** One-way network delay, in ms. @default 0.25 */
  readonly networkMs?: number;
  /**
   * Maximum number of retries per request, each on another server. Latency is measured from the
   * first attempt.
   *
   * @default 2
   */
  readonly retries?: number;
}

const NON_NEGATIVE = is.number({ min: 0 });
const TIME = required(is.number({ max: Infinity }));
const SERVER = is.options<ServerPlan>({
  speed: required(is.positiveNumber),
  changes: is.arrayOf(is.options<SpeedChange>({ fromMs: TIME, speed: required(NON_NEGATIVE) })),
  failures: is.arrayOf(
    is.options<FailureSpan>({ fromMs: TIME, untilMs: TIME, afterMs: required(NON_NEGATIVE) }),
  ),
});

/** The name is only a label, so it is not enforced. */
export const SCENARIO_RULES: OptionRules<Omit<Scenario, "name"> & { readonly name?: string }> = {
  name: is.string,
  clients: required(is.integer({ min: 1 })),
  servers: required({
    expected: "a non-empty array",
    accepts: (value) => Array.isArray(value) && value.length > 0,
    items: SERVER,
  }),
  meanServiceMs: required(is.positiveNumber),
  requestsPerSecond: required(is.positiveNumber),
  durationMs: required(NON_NEGATIVE),
  warmUpMs: required(NON_NEGATIVE),
  networkMs: NON_NEGATIVE,
  retries: is.integer({ min: 0 }),
};
