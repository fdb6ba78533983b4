import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { DrivenLoadBalancer } from "./driven-load-balancer.ts";
import type { LoadBalancer } from "./load-balancer.ts";
import { LoadBalancerError, validate } from "./load-balancer-error.ts";
import type { LoadBalancerOptions } from "./options.ts";
import type { Probe } from "./probes.ts";
import { checkOptions } from "./validation.ts";

/** The dependencies of a balancer. */
export interface LoadBalancerDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
  /** Queries the load of a server. Required by the `prequal` policy, and unused by the others. */
  readonly probe?: Probe;
}

const DEPENDENCY_RULES: OptionRules<LoadBalancerDependencies> = {
  clock: is.clock(),
  random: is.random("next", "fork"),
  probe: is.function,
};

/**
 * Creates a load balancer. With an array of endpoints it is usable immediately. Call `start()` to
 * run health checks before the first request, or to read endpoints from an `AsyncIterable`.
 *
 * @throws {LoadBalancerError} `invalid-option`
 *
 * @example
 * ```ts
 * import { createLoadBalancer } from "@quorate/load-balancer";
 *
 * const balancer = createLoadBalancer({
 *   endpoints: [
 *     { id: "a", host: "127.0.0.1", port: 8081 },
 *     { id: "b", host: "127.0.0.1", port: 8082 },
 *   ],
 * });
 *
 * export function getPrices(): Promise<string> {
 *   return balancer.execute(
 *     async ({ endpoint: { host, port } }, { signal }) => {
 *       const response = await fetch(`http://${host}:${port}/prices`, { signal });
 *       const body = await response.text();
 *       if (response.status >= 500) throw new Error(`status ${response.status}`);
 *       return body;
 *     },
 *     { idempotent: true }, // Allows a retry on another server.
 *   );
 * }
 * ```
 *
 * @see The guide `docs/balance-requests.md`, which ships with this package.
 */
export function createLoadBalancer(
  options: LoadBalancerOptions,
  dependencies: LoadBalancerDependencies = {},
): LoadBalancer {
  const checked = checkOptions(options);
  const given = validate.options("createLoadBalancer", dependencies, DEPENDENCY_RULES);
  const { clock = systemClock, random = systemRandom, probe } = given;
  if (checked.policy.kind === "prequal" && probe === undefined) {
    throw new LoadBalancerError(
      "invalid-option",
      "the prequal policy needs a probe; pass { probe } as the second argument",
    );
  }
  return new DrivenLoadBalancer(checked, { clock, random, probe });
}
