import type { Clock } from "@quorate/runtime";
import { describeValue } from "@quorate/runtime/options/internal";
import type { Result } from "./core/result.ts";
import type { Endpoint } from "./endpoint.ts";
import { LoadBalancerError } from "./load-balancer-error.ts";
import type { Outcome } from "./outcome.ts";
import type { Pick } from "./pick.ts";

/** The balancer that a pick reports to. */
export interface PickOwner {
  readonly clock: Clock;
  responding(pick: OpenPick): void;
  finished(pick: OpenPick, outcome: Outcome, result: Result): void;
}

/** A request in flight. This is the only object that a pick allocates. */
export class OpenPick implements Pick {
  readonly endpoint: Endpoint;
  readonly slot: number;
  readonly startedAtMs: number;
  readonly queueMs: number;
  /** Whether this is the trial request of a half-open circuit. */
  readonly trial: boolean;
  /** Whether the request has tried other endpoints. */
  readonly isRetry: boolean;
  /** -1 until the first byte of the response arrives. */
  firstByteAtMs = -1;
  serverQueueMs = 0;
  /** `undefined` until the pick is done. */
  result: Result | undefined;
  readonly #owner: PickOwner;

  constructor(
    owner: PickOwner,
    endpoint: Endpoint,
    slot: number,
    startedAtMs: number,
    queueMs: number,
    trial: boolean,
    isRetry: boolean,
  ) {
    this.#owner = owner;
    this.endpoint = endpoint;
    this.slot = slot;
    this.startedAtMs = startedAtMs;
    this.queueMs = queueMs;
    this.trial = trial;
    this.isRetry = isRetry;
  }

  firstByte(queueMs = 0): void {
    if (this.firstByteAtMs >= 0 || this.result !== undefined) return;
    this.firstByteAtMs = this.#owner.clock.now();
    this.#owner.responding(this);
    // The value usually comes from a response header, so NaN must not reach the metrics.
    this.serverQueueMs = queueMs > 0 ? queueMs : 0;
  }

  done(outcome: Outcome): void {
    if (this.result !== undefined) return;
    this.result = resultOf(outcome);
    this.#owner.finished(this, outcome, this.result);
  }
}

function resultOf(outcome: Outcome | undefined): Result {
  switch (outcome?.kind) {
    case "success":
      if (outcome.status === 429) return "throttled";
      return outcome.status !== undefined && outcome.status >= 400 ? "rejected" : "success";
    case "cancelled":
      return "cancelled";
    case "failure":
      if (outcome.status === 503) return "unavailable";
      if (outcome.reason === "connect") return "refused";
      return outcome.reason === "reset" ? "reset" : "failure";
    default:
      throw new LoadBalancerError(
        "invalid-option",
        'outcome must be an object whose kind is "success", "failure" or "cancelled", ' +
          `not ${describeValue(outcome)}`,
      );
  }
}
