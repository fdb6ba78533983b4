/** Pure functions over a saga's recorded state: which step is next, and whether the code fits. */
import { describeValue } from "@quorate/runtime/options/internal";
import { hasCompensation, type NamedStep } from "./saga-steps.ts";

/** A step's result in its stored form, or the reason why it could not be stored. */
export type StoredResult = { readonly text: string } | { readonly unstored: string };

/**
 * The names of a saga's steps in order, and the name of its first pivot: the step after whose
 * success the saga is never compensated.
 */
export interface StepList {
  readonly steps: readonly string[];
  readonly pivot?: string | undefined;
}

/** The step that failed, and the message and code of what it threw. */
export interface StepFailure {
  readonly step: string;
  readonly reason: string;
  readonly code?: string;
}

/** The state of an open saga, as its journal records it. */
export interface SagaProgress extends StepList {
  /** The steps that have succeeded. They are always the first ones of `steps`. */
  readonly results: Map<string, StoredResult>;
  failure?: StepFailure;
  readonly compensated: Set<string>;
  /** Recorded steps that do not fit `steps`. Only a journal without a step list can have any. */
  readonly unexpected: readonly string[];
}

export function stepListOf(definition: readonly NamedStep[]): StepList {
  const steps = definition.map(({ name }) => name);
  const pivot = definition.find(({ isPivot }) => isPivot)?.name;
  return pivot === undefined ? { steps } : { steps, pivot };
}

export function initialProgress({ steps, pivot }: StepList): SagaProgress {
  return { steps, pivot, results: new Map(), compensated: new Set(), unexpected: [] };
}

/** Returns the steps that remain to be run, or to be compensated after a failure, in that order. */
export function remainingSteps(progress: SagaProgress): readonly string[] {
  const { steps, results, failure, compensated } = progress;
  if (!failure) return steps.slice(results.size);
  // Includes the step that failed, because it may have had an effect.
  const started = steps.slice(0, results.size + 1);
  return started.filter((name) => !compensated.has(name)).toReversed();
}

export function isPastPivot({ pivot, results }: SagaProgress): boolean {
  return pivot !== undefined && results.has(pivot);
}

/**
 * Whether the step is the pivot or, in a saga without one, no later step has a compensation. After
 * any other step the saga is meant to be undone even if it has succeeded, so its effect need not be
 * known.
 */
export function actsAsPivot(
  { steps, pivot }: StepList,
  definition: readonly NamedStep[],
  { name }: NamedStep,
): boolean {
  if (pivot !== undefined) return name === pivot;
  const later = steps.slice(steps.indexOf(name) + 1);
  return !definition.some((other) => later.includes(other.name) && hasCompensation(other.step));
}

/**
 * Returns why `definition` cannot resume the saga, or `undefined` if it can.
 *
 * A saga always runs the steps that it recorded at its start. Each step that it may still run or
 * compensate must be defined. A step that may still run must not follow a step that is new to it,
 * since it could depend on that step's effect or result.
 */
export function findMismatch(
  progress: SagaProgress,
  definition: readonly NamedStep[],
): string | undefined {
  const { steps, results, failure, unexpected } = progress;
  const defined = stepListOf(definition);
  if (unexpected.length > 0) {
    return `the recorded step ${describeValue(unexpected[0])} was removed, renamed or moved`;
  }
  const canFail = !failure && !isPastPivot(progress);
  const needed = canFail ? steps : remainingSteps(progress);
  const missing = needed.find((name) => !defined.steps.includes(name));
  if (missing !== undefined) return `the step ${describeValue(missing)} is no longer defined`;
  if (failure) return undefined;
  for (const name of steps.slice(results.size)) {
    const before = steps.slice(0, steps.indexOf(name));
    const definedBefore = defined.steps.slice(0, defined.steps.indexOf(name));
    const added = definedBefore.find((other) => !before.includes(other));
    if (added !== undefined) {
      return `the step ${describeValue(added)} now comes before ${describeValue(name)}`;
    }
  }
  const pivot = steps.find((name) => name === defined.pivot);
  return canFail && pivot !== progress.pivot ? "the pivot has changed" : undefined;
}
