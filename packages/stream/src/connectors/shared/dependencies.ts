import { type Clock, systemClock } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { validate } from "../../base/stream-error.ts";

interface ClockDependency {
  readonly clock?: Clock;
}

const RULES: OptionRules<ClockDependency> = { clock: is.clock("now") };

/** Validates the `dependencies` argument of a public function, and returns its clock. */
export function clockOf(owner: string, dependencies: ClockDependency | undefined): Clock {
  return validate.options(owner, dependencies, RULES).clock ?? systemClock;
}
