import type { Random } from "@quorate/runtime";
import { BufferedRandom } from "./buffered-random.ts";
import type { Fleet } from "./fleet.ts";
import { Adaptive } from "./policies/adaptive.ts";
import { Hashing } from "./policies/hashing.ts";
import { LeastRequests, TwoChoices } from "./policies/least-requests.ts";
import { PeakEwma } from "./policies/peak-ewma.ts";
import { Prequal } from "./policies/prequal.ts";
import { WeightedRandom } from "./policies/random.ts";
import { SmoothWeightedRoundRobin } from "./policies/smooth-weighted-round-robin.ts";
import type { Policy } from "./policy.ts";

/**
 * A policy and its options. A request with a `hashKey` goes to the key's owner under every policy.
 * Otherwise they pick as follows:
 *
 * - `adaptive`: the lowest average latency × ((in flight + 1) / weight)² among all endpoints.
 * - `least-response-time`: the same without the square.
 * - `peak-ewma`: the better of two random endpoints, by a latency estimate that rises immediately
 *   and decays slowly.
 * - `prequal`: the fastest endpoint that is not busy, according to probes of the servers' load.
 * - `least-requests`: the fewest requests in flight relative to weight, among all endpoints.
 * - `two-choices`: the same, between two random endpoints.
 * - `round-robin`, `random`: in rotation, or at random, in proportion to weight.
 * - `weighted-round-robin`, `weighted-random`: the same as those two.
 * - `ring-hash`, `maglev`: at random. They differ in the table that assigns keys to owners.
 * - `bounded-load`: the same as `ring-hash`, but keys skip a busy endpoint.
 */
export type PolicyOptions =
  | {
      readonly kind: "adaptive";
      /** @internal Shortens the idle time that halves a latency estimate, for tests in real time. */
      readonly forgetMs?: number;
    }
  | { readonly kind: "round-robin" }
  | { readonly kind: "weighted-round-robin" }
  | { readonly kind: "random" }
  | { readonly kind: "weighted-random" }
  | { readonly kind: "least-requests" }
  | { readonly kind: "two-choices" }
  | { readonly kind: "peak-ewma" }
  | { readonly kind: "least-response-time" }
  | { readonly kind: "prequal" }
  | { readonly kind: "ring-hash" }
  | { readonly kind: "maglev" }
  | {
      readonly kind: "bounded-load";
      /** Maximum load of an endpoint, as a multiple of its fair share. Above 1. @default 1.25 */
      readonly loadFactor?: number;
    };

/** The name of a policy, which selects it with default options. */
export type PolicyName = PolicyOptions["kind"];

/** The names of all policies, starting with the default. */
export const POLICY_NAMES: readonly PolicyName[] = [
  "adaptive",
  "round-robin",
  "weighted-round-robin",
  "random",
  "weighted-random",
  "least-requests",
  "two-choices",
  "peak-ewma",
  "least-response-time",
  "prequal",
  "ring-hash",
  "maglev",
  "bounded-load",
];

/** Creates a policy from options that have been validated. */
export function createPolicy(options: PolicyOptions, fleet: Fleet, source: Random): Policy {
  const random = new BufferedRandom(source);
  switch (options.kind) {
    case "adaptive":
      return new Adaptive(fleet, random, true, options.forgetMs);
    case "round-robin":
    case "weighted-round-robin":
      return new SmoothWeightedRoundRobin(fleet);
    case "random":
    case "weighted-random":
      return new WeightedRandom(fleet, random);
    case "least-requests":
      return new LeastRequests(fleet, random);
    case "two-choices":
      return new TwoChoices(fleet, random);
    case "peak-ewma":
      return new PeakEwma(fleet, random);
    case "least-response-time":
      return new Adaptive(fleet, random, false);
    case "prequal":
      return new Prequal(fleet, random);
    case "ring-hash":
      return new Hashing(fleet, random, "ring");
    case "maglev":
      return new Hashing(fleet, random, "maglev");
    case "bounded-load":
      return new Hashing(fleet, random, "ring", options.loadFactor ?? 1.25);
  }
}
