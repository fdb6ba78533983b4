/**
 * The outcome of a request.
 *
 * - `success`, `rejected` (status 4xx) and `throttled` (429): the endpoint responded.
 * - `cancelled`: the caller stopped waiting.
 * - `refused` (no connection was established), `reset`, `unavailable` (503) and any other `failure`.
 */
export type Result =
  | "success"
  | "rejected"
  | "throttled"
  | "cancelled"
  | "refused"
  | "reset"
  | "unavailable"
  | "failure";

/** Whether the result is a success for ejection and circuit breakers. */
export function isResponse(result: Result): boolean {
  return result === "success" || result === "rejected" || result === "throttled";
}
