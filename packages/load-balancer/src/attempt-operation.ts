import type { Operation, OperationDetails } from "@quorate/runtime/tracing";
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { Endpoint } from "./endpoint.ts";
import { withAddress } from "./endpoint-input.ts";
import type { Outcome } from "./outcome.ts";

export type AttemptOperation = Operation<OperationDetails["balancer:attempt"]>;

const ATTEMPT = new OperationChannel("balancer:attempt");

/** Starts a `balancer:attempt`, or returns undefined without subscribers. */
export function startAttempt(
  endpoint: Endpoint,
  attempt: number,
  isHedge: boolean,
): AttemptOperation | undefined {
  if (!ATTEMPT.hasSubscribers) return undefined;
  // A frozen endpoint may have only a URL.
  const { host, port } = Object.isExtensible(endpoint) ? endpoint : withAddress({ ...endpoint });
  return ATTEMPT.start({ endpoint: endpoint.id, host, port, attempt, isHedge });
}

/** The code of a failure is its HTTP status, or else its reason. */
export function endAttempt(operation: AttemptOperation, outcome: Outcome): void {
  if (outcome.kind === "cancelled") operation.details.isCancelled = true;
  const failure = outcome.kind === "failure" ? String(outcome.status ?? outcome.reason) : undefined;
  ATTEMPT.end(operation, failure);
}
