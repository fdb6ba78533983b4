/**
 * The task scheduler shared by `runJob` and the cluster master. A driver passes
 * events to `Tracker.apply` and executes the returned effects in order; see
 * `TrackerInput` and `TrackerEffect`.
 *
 * `apply` is not reentrant: queue any input that arises while effects are being executed. Report
 * progress with `progressed`, and apply the inputs from `due` about once a second.
 */
export { type AttemptId, attemptName } from "./attempt.ts";
export type { JobTotals, PhaseTotals } from "./totals.ts";
export { type TrackedJob, Tracker } from "./tracker.ts";
export type * from "./tracker-effect.ts";
export type * from "./tracker-input.ts";
export type { TrackerOptions } from "./tracker-options.ts";
export type { JobOutcome, TrackerState } from "./tracker-state.ts";
