import type { Outcome } from "./outcome.ts";
import { ReplicationError } from "./replication-error.ts";
import type { Applied } from "./sessioned-state-machine.ts";

/** Converts the outcome of a log entry to the outcome of `propose`. */
export function resultOf(outcome: Outcome<Applied>): Outcome {
  if (outcome.kind !== "committed") return outcome;
  const { index, result } = outcome;
  return result.kind === "result"
    ? { kind: "committed", index, result: result.result }
    : { kind: "rejected", reason: "session-expired" };
}

/** Converts the outcome of a log entry to the outcome of `openSession`. */
export function sessionOf(outcome: Outcome<Applied>): Outcome<number> {
  if (outcome.kind !== "committed") return outcome;
  const { index, result } = outcome;
  if (result.kind === "session-opened") {
    return { kind: "committed", index, result: result.sessionId };
  }
  throw new ReplicationError(
    "invariant-broken",
    `entry ${index} should have opened a session, but its result is "${result.kind}"`,
  );
}
