import { createPolicy, type PolicyOptions } from "../core/policy-options.ts";
import type { MakePolicy } from "../core/policy.ts";
import { checkPolicy } from "../validation.ts";

/**
 * Returns a factory that gives each simulated client its own instance of a policy.
 *
 * @throws {LoadBalancerError} `invalid-option`
 */
export function policyOf(options: PolicyOptions): MakePolicy {
  const checked = checkPolicy(options);
  return (fleet, random) => createPolicy(checked, fleet, random);
}
