import { QuorateError } from "@quorate/runtime/errors";
import { brandError } from "@quorate/runtime/errors/internal";

/**
 * The `code` of a `SimulationError`:
 *
 * - `invalid-option`: an option or argument has the wrong type or range. The message names it.
 * - `wrong-state`: `start()` was called on a node that is not down.
 * - `not-reached`: a condition, promise or minimum was not met in the simulated time allowed.
 * - `stalled`: more than `maxEventsPerInstant` events were due without time advancing.
 * - `crashed`: the node went down before its `start()` or `stop()` finished.
 * - `program-threw`: a callback threw `undefined` or `null`, or `fail()` was called with one of
 *   them. Any other thrown value is passed on unchanged.
 * - `real-world`: simulated code used a real timer, clock, random source or I/O function. The
 *   message names the replacement.
 * - `disposed`: the simulation was stopped.
 */
export type SimulationErrorCode =
  | "invalid-option"
  | "wrong-state"
  | "not-reached"
  | "stalled"
  | "crashed"
  | "program-threw"
  | "real-world"
  | "disposed";

/** An error raised by the simulator itself, as opposed to the program under test. */
export class SimulationError extends QuorateError<SimulationErrorCode> {
  static {
    brandError(this, "SimulationError");
  }

  override readonly name = "SimulationError";
}

/** Replaces a thrown `undefined` or `null`, which callers would mistake for "no error". */
export function toFailure(thrown: unknown): unknown {
  const value = thrown === null ? "null" : "undefined";
  return thrown ?? new SimulationError("program-threw", `the program failed with ${value}`);
}
