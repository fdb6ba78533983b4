import {
  is,
  type OptionRules,
  required,
  type Rule,
  secret,
} from "@quorate/runtime/options/internal";
import type { CircuitBreakerOptions } from "./core/circuit-breaker.ts";
import type { Gradient2Options } from "./core/gradient2.ts";
import type { OutlierOptions } from "./core/outlier-detector.ts";
import { POLICY_NAMES, type PolicyName, type PolicyOptions } from "./core/policy-options.ts";
import type { RetryBudgetOptions } from "./core/retry-budget.ts";
import type { SlowStartOptions } from "./core/slow-start.ts";
import type { Endpoint } from "./endpoint.ts";
import { endpointFromUrl, type EndpointInput, withAddress } from "./endpoint-input.ts";
import type { HealthCheckOptions } from "./health/health-check.ts";
import type { AcquireOptions, ExecuteOptions } from "./load-balancer.ts";
import { LoadBalancerError, validate } from "./load-balancer-error.ts";
import type {
  CheckedOptions,
  HedgeOptions,
  LoadBalancerOptions,
  PendingOptions,
  RetryOptions,
} from "./options.ts";
import type { PickContext } from "./pick.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const MAX_COUNT = 1e9;

function between(min: number, max: number): Rule {
  return is.number({ min, max });
}

function optionsOrFalse<Options>(fields: OptionRules<Options>): Rule {
  return { ...is.either(is.options(fields), is.oneOf(false)), fields };
}

const COUNT = between(1, MAX_COUNT);
const PERCENT = between(0, 100);
export const MAX_TIMEOUT_MS: number = 2 ** 31 - 1;

export const TIMEOUT: Rule = {
  expected: `a number greater than 0 and at most ${MAX_TIMEOUT_MS}`,
  accepts: (value) => typeof value === "number" && value > 0 && value <= MAX_TIMEOUT_MS,
};

const PERIOD = between(1, DAY_MS);
const DELAY = between(0, DAY_MS);
const PRIORITY = is.integer({ min: 0 });
const POLICY_NAME = is.oneOf(...POLICY_NAMES);

export const OUTLIER_DETECTION: Rule = optionsOrFalse<OutlierOptions>({
  consecutiveErrors: COUNT,
  intervalMs: PERIOD,
  baseEjectionMs: PERIOD,
  unavailableEjectionMs: PERIOD,
  maxEjectionPercent: PERCENT,
});

const RULES: OptionRules<LoadBalancerOptions> = {
  endpoints: required(
    secret({
      expected: "an array of endpoints or an AsyncIterable of such arrays",
      accepts: (value) => Array.isArray(value) || Symbol.asyncIterator in Object(value),
    }),
  ),
  policy: is.anything,
  slowStart: is.options<SlowStartOptions>({ windowMs: required(PERIOD) }),
  localZone: is.string,
  panicThresholdPercent: PERCENT,
  overprovisioningFactor: between(1, 100),
  healthCheck: is.options<HealthCheckOptions>({
    check: required(is.function),
    intervalMs: PERIOD,
    timeoutMs: PERIOD,
    unhealthyThreshold: COUNT,
    healthyThreshold: COUNT,
  }),
  outlierDetection: OUTLIER_DETECTION,
  circuitBreaker: is.options<CircuitBreakerOptions>({ failures: COUNT, openMs: PERIOD }),
  retry: is.options<RetryOptions>({
    maxAttempts: between(1, 100),
    maxFailovers: is.integer({ min: 0, max: 1_000 }),
    backoffMs: DELAY,
    budget: is.options<RetryBudgetOptions>({
      ratio: between(0, 10),
      minPerSecond: between(0, MAX_COUNT),
      windowMs: between(10, DAY_MS),
    }),
  }),
  hedge: is.options<HedgeOptions>({ percentile: between(0.001, 99.999) }),
  concurrency: is.options<{ limit?: number; adaptive?: Gradient2Options }>({
    limit: COUNT,
    adaptive: is.options<Gradient2Options>({
      initialLimit: COUNT,
      minLimit: COUNT,
      maxLimit: COUNT,
    }),
  }),
  pending: is.options<PendingOptions>({ max: between(0, MAX_COUNT), timeoutMs: DELAY }),
  shedAbove: is.arrayOf(between(0, 1)),
};

/** The options of the policies that have any. */
const POLICY_RULES: Partial<Record<PolicyName, Record<string, Rule>>> = {
  adaptive: { forgetMs: between(1, HOUR_MS) },
  "bounded-load": { loadFactor: between(1.000_001, 1e6) },
};

/** `RequestInit.signal` may be null, and callers pass it on. */
const SIGNAL: Rule = {
  expected: is.abortSignal.expected,
  accepts: (value) => value === null || is.abortSignal.accepts(value),
};

export const ACQUIRE_RULES: OptionRules<AcquireOptions> = {
  signal: SIGNAL,
  timeoutMs: between(0, Infinity),
};

export const EXECUTE_RULES: OptionRules<ExecuteOptions<unknown>> = {
  idempotent: is.boolean,
  singleRequest: is.boolean,
  attemptTimeoutMs: TIMEOUT,
  classify: is.function,
  classifyError: is.function,
  context: is.anything,
  signal: SIGNAL,
};

const OBJECT = is.object();
/** A URL can contain a password or token. */
const ENDPOINTS = secret(
  is.arrayOf({
    expected: "a URL string or an object",
    accepts: (value) => typeof value === "string" || OBJECT.accepts(value),
  }),
);
/** A Maglev table has room for this many endpoints, and a hash ring for their points. */
const MAX_ENDPOINTS = 65_536;
/** Any policy may get a request with a key, so an ID must be a valid name on a hash ring. */
const ID: Rule = {
  expected: "a non-empty string of at most 1024 characters, in well-formed Unicode",
  accepts: (value) =>
    typeof value === "string" && /^\P{Surrogate}+$/u.test(value) && value.length <= 1_024,
};
const PORT = is.integer({ min: 0, max: 65_535 });
const WEIGHT = is.number({ min: 0 });
const HASH_KEY: Rule = {
  expected: "a string or a Uint8Array",
  accepts: (value) => typeof value === "string" || is.bytes.accepts(value),
};
const ID_SET: Rule = {
  expected: "a Set of endpoint IDs",
  accepts: (value) => typeof (value as Partial<ReadonlySet<string>>).has === "function",
};
/** Reports unknown keys. `checkContext` checks the values. */
const CONTEXT_KEYS = is.options<PickContext>({
  hashKey: is.anything,
  affinity: is.anything,
  priority: is.anything,
  exclude: is.anything,
});

/** Validates everything except the endpoints in the array, which `update` validates. */
export function checkOptions(options: LoadBalancerOptions): CheckedOptions {
  const checked = validate.options("createLoadBalancer", options, RULES);
  const { policy = "adaptive" } = checked;
  const { limit, adaptive }: { limit?: number; adaptive?: object } = checked.concurrency ?? {};
  if (limit !== undefined && adaptive)
    throw conflict("concurrency.adaptive", "with concurrency.limit", "remove one of them");
  return { ...checked, policy: checkPolicy(policy) };
}

/** The error for an option that contradicts another, or that can never take effect. */
export function conflict(option: string, reason: string, remedy: string): LoadBalancerError {
  return new LoadBalancerError("invalid-option", `${option} has no effect ${reason}; ${remedy}`);
}

/**
 * Validates the options of one request. The shared validator costs a third of an `execute` call, so
 * it runs only to report a problem.
 */
export function checkRequestOptions(
  owner: string,
  options: object,
  rules: Readonly<Record<string, Rule>>,
): void {
  let isValid = options?.constructor === Object;
  for (const key of isValid ? Object.keys(options) : []) {
    const value: unknown = Reflect.get(options, key);
    isValid &&=
      value === undefined || (Object.hasOwn(rules, key) && rules[key]?.accepts(value) === true);
  }
  if (!isValid) validate.options(owner, options, rules);
}

/** Validates a policy and returns it in object form. */
export function checkPolicy(policy: PolicyName | PolicyOptions): PolicyOptions {
  if (typeof policy !== "object" || policy === null) {
    validate.argument("policy", policy, POLICY_NAME);
    return { kind: policy };
  }
  validate.argument("policy.kind", policy.kind, POLICY_NAME);
  validate.argument(
    "policy",
    policy,
    is.options({ kind: POLICY_NAME, ...POLICY_RULES[policy.kind] }),
  );
  return policy;
}

/**
 * Validates endpoints and returns them with their hosts and ports. They may carry the application's
 * own properties, so unknown keys are allowed.
 */
export function checkEndpoints(inputs: readonly EndpointInput[]): readonly Endpoint[] {
  validate.argument("endpoints", inputs, ENDPOINTS);
  if (inputs.length > MAX_ENDPOINTS) {
    const message = `a balancer can have at most ${MAX_ENDPOINTS} endpoints, not ${inputs.length}`;
    throw new LoadBalancerError("invalid-option", message);
  }
  const endpoints = inputs.map((input, index) =>
    typeof input === "string" || input instanceof URL
      ? endpointFromUrl(String(input), `endpoints[${index}]`)
      : input,
  );
  const ids = new Set<string>();
  for (const [index, { id, url, host, port, weight, zone, priority }] of endpoints.entries()) {
    validate.argument(`endpoints[${index}].id`, id, ID);
    if (ids.has(id)) {
      const message = `endpoint IDs must be unique, but ${JSON.stringify(id)} appears twice`;
      throw new LoadBalancerError("invalid-option", message);
    }
    ids.add(id);
    const check = (name: string, value: unknown, rule: Rule, isRequired = false): void => {
      if (value !== undefined || isRequired) validate.argument(`${name} of ${id}`, value, rule);
    };
    check("url", url, is.nonEmptyString);
    check("host", host, is.string, url === undefined);
    check("port", port, PORT, url === undefined);
    check("weight", weight, WEIGHT);
    check("zone", zone, is.string);
    check("priority", priority, PRIORITY);
  }
  return endpoints.map(withAddress);
}

/**
 * Runs at every pick, so it allocates nothing. `null` counts as absent, because `Headers.get`
 * returns it.
 */
export function checkContext(context: PickContext | undefined): void {
  if (!isPresent(context)) return;
  if (typeof context !== "object") validate.argument("context", context, OBJECT);
  if (typeof (context as Partial<PromiseLike<unknown>>).then === "function") {
    throw new LoadBalancerError("invalid-option", "context is a promise; await it first");
  }
  for (const key in context) {
    if (key !== "hashKey" && key !== "affinity" && key !== "priority" && key !== "exclude") {
      validate.argument("context", context, CONTEXT_KEYS);
    }
  }
  const { hashKey, affinity, priority, exclude } = context;
  if (isPresent(hashKey)) validate.argument("context.hashKey", hashKey, HASH_KEY);
  if (isPresent(affinity)) validate.argument("context.affinity", affinity, is.string);
  if (isPresent(priority)) validate.argument("context.priority", priority, PRIORITY);
  if (isPresent(exclude)) validate.argument("context.exclude", exclude, ID_SET);
}

function isPresent<T>(value: T | null | undefined): value is T {
  return value !== undefined && value !== null;
}
