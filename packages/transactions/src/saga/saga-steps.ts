import {
  describeValue,
  is,
  type OptionRules,
  required,
  type Rule,
} from "@quorate/runtime/options/internal";
import { TransactionsError, validate } from "../transactions-error.ts";

/** The argument of a step's `run`. Each call gets its own copy of `input` and `results`. */
export interface SagaContext<Input, Results> {
  /** The input of the first `run` with this saga's ID, restored from its stored form. */
  readonly input: Input;
  /** The results of the earlier steps by step name, restored from their stored form. */
  readonly results: Results;
  /**
   * Idempotency key. It is the same each time this step runs or is compensated, and differs for
   * every other step, ID, saga and coordinator name. Send it to the service, so that the service
   * can recognize a repeated request. Do not parse it.
   */
  readonly key: string;
  /**
   * Aborts when the step's `timeoutMs` has passed, the signal of `Saga.run` aborts, another process
   * takes the saga over, or `stop()` reaches its deadline while recovery is running the saga.
   */
  readonly signal: AbortSignal;
}

/** The argument of a step's `compensate`. `results` also has the step's own, under its `Name`. */
export interface CompensationContext<
  Input,
  Results,
  Result,
  Name extends string = never,
> extends SagaContext<Input, Results & Readonly<Partial<Record<Name, Result>>>> {
  /** The step's own result. `undefined` if the step failed, or its result could not be stored. */
  readonly result: Result | undefined;
}

/**
 * One step of a saga. In an object literal, an unknown key such as `rollback` throws. An instance of
 * a class, or a module, may have further members.
 */
export interface SagaStep<Input, Results, Result, Name extends string = never> {
  /**
   * Performs the step. It can run more than once, for example if its process crashes before the
   * result is stored. A throw fails the step, except at a pivot without a compensation: only a
   * `StepRefusedError` or an HTTP status of 4xx, other than 408, 425, 429 and 499, fails that. After
   * any other error its effect is unknown, and it is retried. In a saga without a pivot, the same
   * holds for the steps after the last one that has a compensation.
   */
  run(context: SagaContext<Input, Results>): Promise<Result>;
  /**
   * Reverses the effect of `run`. It is also called for the step that failed, which may have had
   * its effect. It is retried until it succeeds, and can be called again after it has succeeded.
   *
   * @default The step needs no compensation.
   */
  compensate?(context: CompensationContext<Input, Results, Result, Name>): Promise<unknown>;
  /** Another name for `compensate`. */
  undo?(context: CompensationContext<Input, Results, Result, Name>): Promise<unknown>;
  /**
   * Timeout for one call of `run` or `compensate`, in ms. A step that times out may still have its
   * effect, so it counts as failed only if it can be compensated. If it has no compensation, or
   * comes after the pivot (see `SagaSteps.pivot`), it is retried with exponential backoff of up to
   * 30 s. A retry can fail the step as `run` describes, unless the step comes after the pivot, or
   * the call that timed out is still running in this process and may yet succeed.
   *
   * @default No timeout.
   */
  readonly timeoutMs?: number;
}

type AnyStep = SagaStep<unknown, object, unknown>;

/** A step with its name. */
export interface NamedStep {
  readonly name: string;
  readonly step: AnyStep;
  readonly isPivot: boolean;
}

/** With these limits, every key fits into the 700 bytes that the MySQL decision store allows. */
export const MAX_ID_BYTES = 512;
const MAX_STEP_NAME_BYTES = 120;

const STEP_NAME = keyPart(MAX_STEP_NAME_BYTES);
const COMPENSATION = is.either(is.function, is.oneOf(null));
const STEP: OptionRules<AnyStep> = {
  run: required(is.function),
  compensate: COMPENSATION,
  undo: COMPENSATION,
  timeoutMs: is.number({ min: 1, max: Infinity }),
};

/** The steps of a saga, in order. Adding a step returns a new list; this one is unchanged. */
export class SagaSteps<Input, Results extends object = object> {
  readonly all: readonly NamedStep[];

  constructor(all: readonly NamedStep[] = []) {
    this.all = all;
  }

  /**
   * Adds a step. Its name is stored in the journal, has up to 120 bytes, and must be unique within
   * the saga. Returns a new list, so chain the calls.
   *
   * @throws {TransactionsError} `invalid-option`.
   */
  step<Name extends string, Result>(
    name: Name,
    step: SagaStep<Input, Results, Result, Name>,
  ): SagaSteps<Input, Results & Readonly<Record<Name, Result>>> {
    return this.#with(name, step, false);
  }

  /**
   * Adds the pivot. Once it has succeeded, the saga is never compensated: each later step is
   * retried until it succeeds. A saga can have one pivot.
   *
   * @throws {TransactionsError} `invalid-option`.
   */
  pivot<Name extends string, Result>(
    name: Name,
    step: SagaStep<Input, Results, Result, Name>,
  ): SagaSteps<Input, Results & Readonly<Record<Name, Result>>> {
    return this.#with(name, step, true);
  }

  #with(name: string, step: AnyStep, isPivot: boolean): SagaSteps<Input, never> {
    validate.argument("a step's name", name, STEP_NAME);
    const label = `the step ${describeValue(name)}`;
    validate.argument(label, step, is.object("an object such as { run, compensate }"));
    validate.options(label, optionsOf(step), STEP);
    if (step.compensate && step.undo && step.compensate !== step.undo) {
      throw invalid(`${label} has both compensate and undo; remove one`);
    }
    if (isPivot && this.all.some((other) => other.isPivot)) {
      throw invalid(
        `${label} is a second pivot; add it with step(), which is retried after a pivot`,
      );
    }
    for (const { name: other } of this.all) {
      if (other === name) throw invalid(`${label} is defined twice; give each step its own name`);
      // Journal keys end in `ID/STEP`: ID "a" with step "b/c" would equal ID "a/b" with step "c".
      if (other.endsWith(`/${name}`) || name.endsWith(`/${other}`)) {
        throw invalid(`${label} can have the same key as ${describeValue(other)}; rename one`);
      }
    }
    return new SagaSteps<Input, never>([...this.all, { name, step, isPivot }]);
  }
}

/** The members of a step that are validated: all of an object literal, or else the known ones. */
function optionsOf(step: AnyStep): AnyStep {
  const prototype: unknown = Object.getPrototypeOf(step);
  // Not compared with `Object.prototype`, which differs in another realm such as a Jest sandbox.
  const isInstance = prototype !== null && Object.getPrototypeOf(prototype) !== null;
  if (!isInstance && !(Symbol.toStringTag in step)) return step;
  return Object.fromEntries(Object.keys(STEP).map((key) => [key, Reflect.get(step, key)])) as never;
}

export function hasCompensation(step: AnyStep): boolean {
  return typeof step.compensate === "function" || typeof step.undo === "function";
}

/** Returns the rule for a string that becomes part of a key in the decision store. */
export function keyPart(maxBytes: number): Rule {
  return {
    expected: `a string of 1 to ${maxBytes} bytes without NUL or lone surrogates`,
    accepts: (value) =>
      typeof value === "string" &&
      /^[^\0\p{Surrogate}]+$/u.test(value) &&
      Buffer.byteLength(value) <= maxBytes,
  };
}

function invalid(message: string): TransactionsError {
  return new TransactionsError("invalid-option", message);
}
