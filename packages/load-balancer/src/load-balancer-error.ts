import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * The reason a call failed. The list is closed, so callers may switch on it exhaustively. In every
 * case, the request was not sent.
 *
 * - `invalid-option`: an option or argument is invalid. The message names it.
 * - `no-endpoints`: the endpoint list is empty, or no endpoint is healthy and panic mode is off.
 *   Await `start()`, and check `explain()`.
 * - `overloaded`: the concurrency limit is reached, and either the pending queue is full or the
 *   call was `pick`, which never waits. Apply backpressure, as for `shed` and `deadline`.
 * - `shed`: requests of this priority are shed at the current load.
 * - `deadline`: the request timed out in the pending queue.
 * - `circuit-open`: the circuit breakers of all candidates are open. Retry later.
 * - `stopped`: the balancer has been stopped. Create a new one.
 */
export type LoadBalancerErrorCode =
  | "invalid-option"
  | "no-endpoints"
  | "overloaded"
  | "shed"
  | "deadline"
  | "circuit-open"
  | "stopped";

/** The error class of this package. Errors from the caller's own functions pass through as is. */
export class LoadBalancerError extends QuorateError<LoadBalancerErrorCode> {
  static {
    brandError(this, "LoadBalancerError");
    declareNoEffect(this, [
      "invalid-option",
      "no-endpoints",
      "overloaded",
      "shed",
      "deadline",
      "circuit-open",
      "stopped",
    ]);
  }

  override readonly name = "LoadBalancerError";
}

/** Validates the options and arguments of all entry points, and throws `invalid-option`. */
export const validate: Validator = new Validator(
  (message) => new LoadBalancerError("invalid-option", message),
);
