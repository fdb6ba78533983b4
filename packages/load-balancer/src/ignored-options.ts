/** Warnings about an option that another option disables. */
import { emitWarning } from "@quorate/runtime/internal";
import type { PolicyName } from "./core/policy-options.ts";
import type { Endpoint } from "./endpoint.ts";
import type { CheckedOptions } from "./options.ts";

/** The policies that ignore weights, each with the closest one that does not. */
const WEIGHTED_FOR: Partial<Record<PolicyName, PolicyName>> = {
  "round-robin": "weighted-round-robin",
  random: "weighted-random",
  prequal: "adaptive",
};

export function warnOfIgnored(option: string, reason: string, remedy: string): void {
  emitWarning("QUORATE_IGNORED_OPTION", `${option} has no effect ${reason}; ${remedy}`);
}

/** Emits each of a balancer's warnings once. */
export class IgnoredOptions {
  readonly #options: CheckedOptions;
  #hasSeenKey = false;
  #hasSeenWeights = false;

  constructor(options: CheckedOptions) {
    this.#options = options;
    const { policy, slowStart, concurrency, retry, hedge, outlierDetection } = options;
    for (const name of ["pending", "shedAbove"] as const) {
      if (options[name] && !concurrency)
        warnOfIgnored(name, "without concurrency", "set a limit there");
    }
    const { limit, adaptive }: { limit?: number; adaptive?: object } = concurrency ?? {};
    if (limit !== undefined && adaptive)
      warnOfIgnored("concurrency.adaptive", "with concurrency.limit", "remove one of them");
    const retrying = { hedge, "retry.backoffMs": retry?.backoffMs };
    for (const [name, value] of Object.entries(
      retry?.maxAttempts === 1 && !retry.maxFailovers ? retrying : {},
    ))
      if (value) warnOfIgnored(name, "with retry.maxAttempts: 1", "allow at least two attempts");
    if (slowStart && WEIGHTED_FOR[policy.kind]) this.#warnOfUnweighted("slowStart");
    const { maxEjectionPercent, ...others } = outlierDetection || {};
    if (maxEjectionPercent === 0 && Object.values(others).some(Boolean))
      warnOfIgnored(
        "the rest of outlierDetection",
        "with maxEjectionPercent: 0",
        "raise that limit",
      );
  }

  /** Call this for each pick with a `hashKey`. */
  keyed(isHashing: boolean): void {
    if (this.#hasSeenKey) return;
    this.#hasSeenKey = true;
    const { policy, slowStart } = this.#options;
    if (!isHashing) {
      warnOfIgnored(
        "a hashKey, or the proxy's affinity.header,",
        `with the policy ${policy.kind}`,
        'use the policy "ring-hash", "maglev" or "bounded-load", or affinity.cookie',
      );
    } else if (slowStart) {
      warnOfIgnored(
        "slowStart",
        "on requests with a hashKey",
        "raise an endpoint's weight in steps",
      );
    }
  }

  updated(endpoints: readonly Endpoint[]): void {
    if (this.#hasSeenWeights || !WEIGHTED_FOR[this.#options.policy.kind]) return;
    // Weight 0 drains an endpoint under every policy, and priorities are never compared by weight.
    const weights = new Map<number, number>();
    for (const { weight = 1, priority = 0 } of endpoints.filter((one) => one.weight !== 0)) {
      this.#hasSeenWeights ||= (weights.get(priority) ?? weight) !== weight;
      weights.set(priority, weight);
    }
    if (this.#hasSeenWeights) this.#warnOfUnweighted("an endpoint's weight");
  }

  #warnOfUnweighted(option: string): void {
    const { kind } = this.#options.policy;
    warnOfIgnored(option, `with the policy ${kind}`, `use "${WEIGHTED_FOR[kind]}"`);
  }
}
