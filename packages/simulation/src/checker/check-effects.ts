import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { validate } from "./checker-error.ts";

/** The outcomes that clients saw for their requests, and the effects found afterward. */
export interface Effects<Effect> {
  /** Effects that must be present exactly once. */
  readonly acknowledged: Iterable<Effect>;
  /** Effects that must be absent. */
  readonly rejected: Iterable<Effect>;
  /** Effects with an unknown outcome, which may be present at most once. */
  readonly unknown: Iterable<Effect>;
  /**
   * The effects found, one entry per occurrence: every row of a table or every message received.
   */
  readonly found: Iterable<Effect>;
}

/** The result of `checkEffects`. */
export interface EffectsReport<Effect> {
  /** True if no effect is lost, duplicated or unexpected. */
  readonly ok: boolean;
  /** Effects that were acknowledged but not found. */
  readonly lost: readonly Effect[];
  /** Effects found more than once, each listed once. */
  readonly duplicated: readonly Effect[];
  /** Effects found although they were rejected or never requested. */
  readonly unexpected: readonly Effect[];
  /** The number of effects with an unknown outcome that were found. */
  readonly unknownDone: number;
}

const LIST = is.iterable("an array or another iterable");
const RULES: OptionRules<Partial<Effects<unknown>>> = {
  acknowledged: required(LIST),
  rejected: LIST,
  unknown: LIST,
  found: required(LIST),
};

/**
 * Checks that no acknowledged effect was lost and none was applied twice, ignoring order.
 *
 * Identify each effect with a unique string or number, because objects are compared by identity. An
 * effect that was attempted several times counts as acknowledged if any attempt was, and otherwise
 * as unknown if any attempt was. The reported lists follow the order of the input.
 *
 * @throws {CheckerError} `invalid-option`.
 */
export function checkEffects<Effect>(effects: Effects<Effect>): EffectsReport<Effect> {
  validate.options<Partial<Effects<unknown>>>("checkEffects", effects, RULES);
  const acknowledged = new Set(effects.acknowledged);
  const unknown = new Set(effects.unknown);
  const times = new Map<Effect, number>();
  for (const effect of effects.found) times.set(effect, (times.get(effect) ?? 0) + 1);
  const found = [...times.keys()];
  const lost = [...acknowledged].filter((effect) => !times.has(effect));
  const duplicated = found.filter((effect) => (times.get(effect) ?? 0) > 1);
  const unexpected = found.filter((effect) => !acknowledged.has(effect) && !unknown.has(effect));
  const ok = lost.length + duplicated.length + unexpected.length === 0;
  const done = [...unknown].filter((effect) => !acknowledged.has(effect) && times.has(effect));
  return { ok, lost, duplicated, unexpected, unknownDone: done.length };
}
