import type { Endpoint } from "./endpoint.ts";
import type { Outcome } from "./outcome.ts";

/** Properties of a request that influence which endpoint is picked. */
export interface PickContext {
  /**
   * Sends the requests with this key to the same endpoint. `maglev` and `bounded-load` place keys in
   * their own way, and all other policies as `ring-hash` does.
   */
  readonly hashKey?: string | Uint8Array;
  /** The endpoint ID of a sticky session. It is picked unless it is unhealthy, excluded, or avoided for lasting failures. */
  readonly affinity?: string;
  /** The priority for load shedding: a non-negative integer, where 0 is the most important. */
  readonly priority?: number;
  /** IDs of endpoints that were already tried. They are picked only if no other is left. */
  readonly exclude?: ReadonlySet<string>;
}

/** The endpoint chosen for a request. The request counts as in flight until `done` is called. */
export interface Pick {
  readonly endpoint: Endpoint;
  /**
   * Reports that the first byte of the response has arrived. Policies, hedging and the adaptive
   * limit then use the time to first byte, so long streams and slow readers do not make the
   * endpoint look slow.
   *
   * @param queueMs The time that the server reports the request spent in its queue.
   */
  firstByte?(queueMs?: number): void;
  /**
   * Reports the outcome. Must be called for every pick; later calls have no effect.
   *
   * @throws {LoadBalancerError} `invalid-option`, in which case the pick is still in flight.
   */
  done(outcome: Outcome): void;
}
