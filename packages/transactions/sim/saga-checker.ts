/** The step lists of the simulated releases. The first one is changed in one way by each other. */
export const RELEASES: readonly { readonly steps: readonly string[]; readonly pivot: string }[] = [
  { steps: ["reserve", "hold", "charge", "mail"], pivot: "charge" },
  { steps: ["reserve", "hold", "pay", "mail"], pivot: "pay" },
  { steps: ["reserve", "screen", "hold", "charge", "mail"], pivot: "charge" },
  { steps: ["reserve", "hold", "charge", "mail", "survey"], pivot: "charge" },
  { steps: ["reserve", "hold", "charge", "mail"], pivot: "hold" },
];

/**
 * This pivot has a timeout and no compensation. Its service never declines, although requests and
 * responses get lost, so only an operator fails it.
 */
export function isTimedPivot(step: string | undefined): boolean {
  return step === "pay";
}

/** One call of a step or compensation. */
export interface StepCall {
  readonly id: string;
  readonly step: string;
  /** The release that started the saga. */
  readonly startedBy: number;
  /** The release that makes the call. */
  readonly calledBy: number;
  readonly process: { readonly isDead: boolean };
}

interface History {
  readonly succeeded: Set<string>;
  readonly compensated: Set<string>;
  /** The effects that are in place. An effect is late if it came after its compensation. */
  readonly effects: Map<string, { readonly call: StepCall; readonly isLate: boolean }>;
  steps: readonly string[];
  end?: string;
}

/** Checks what the simulated services and callers see against the guarantees of sagas. */
export class SagaChecker {
  violation: Error | undefined;
  readonly #histories = new Map<string, History>();

  /** A step runs only in sagas that started with it, and only after the steps that it follows. */
  started({ id, step, startedBy, calledBy }: StepCall): void {
    const history = this.#historyOf(id);
    history.steps = RELEASES[startedBy]!.steps;
    this.require(history.steps.includes(step), `${id} started without ${step}, and ran it`);
    for (const steps of [history.steps, RELEASES[calledBy]!.steps]) {
      for (const before of steps.slice(0, steps.indexOf(step))) {
        this.require(history.succeeded.has(before), `${id} ran ${step} before ${before} succeeded`);
      }
    }
  }

  /** Returns whether the effect is late. */
  tookEffect(call: StepCall): boolean {
    const { effects, compensated } = this.#historyOf(call.id);
    const isLate = compensated.has(call.step);
    effects.set(call.step, { call, isLate });
    return isLate;
  }

  succeeded({ id, step }: StepCall): void {
    this.#historyOf(id).succeeded.add(step);
  }

  compensated({ id, step, startedBy }: StepCall): void {
    const { steps, pivot } = RELEASES[startedBy]!;
    const isAllowed = steps.slice(0, steps.indexOf(pivot) + 1).includes(step);
    this.require(isAllowed, `${id} compensated ${step}, which is not up to its pivot`);
    const { effects, compensated } = this.#historyOf(id);
    effects.delete(step);
    compensated.add(step);
  }

  /** The store and all callers must agree on how a saga ended. */
  ended(id: string, kind: string): void {
    const history = this.#historyOf(id);
    history.end ??= kind;
    this.require(history.end === kind, `${id} ended as ${history.end} and as ${kind}`);
  }

  hasEnded(id: string): boolean {
    return this.#historyOf(id).end !== undefined;
  }

  /** Call it when no saga is running any more. */
  checkEnds(): void {
    for (const [id, { end, steps, succeeded, compensated, effects }] of this.#histories) {
      this.require(end !== undefined, `no progress: ${id} has not ended`);
      if (end === "finished") {
        const isComplete = steps.every((step) => succeeded.has(step)) && compensated.size === 0;
        this.require(isComplete, `${id} is finished, but a step failed or was compensated`);
      }
      if (end !== "undone") continue;
      for (const [step, { call, isLate }] of effects) {
        // Only the process that ran a late step knows of it.
        const isExcused = isTimedPivot(step) || (isLate && call.process.isDead);
        this.require(isExcused, `${id} is undone, but the effect of ${step} remains`);
      }
    }
  }

  require(condition: boolean, message: string): void {
    if (!condition) this.violation ??= new Error(message);
  }

  #historyOf(id: string): History {
    const history = this.#histories.get(id) ?? {
      succeeded: new Set(),
      compensated: new Set(),
      effects: new Map(),
      steps: [],
    };
    this.#histories.set(id, history);
    return history;
  }
}
