/** Tracks whether the call that threw an error may have changed anything. */

/** Key of the codes, on an error class's prototype, that prove that a call had no effect. */
const NO_EFFECT_CODES: unique symbol = Symbol("codes without effect");
const DEFAULT_NO_EFFECT_CODES = ["invalid-option"];

interface CodedError {
  readonly code: string;
  readonly cause?: unknown;
  readonly [NO_EFFECT_CODES]?: readonly string[];
}

/**
 * Whether a write may have taken effect, or may still. Pass the error that it threw or the outcome
 * that it returned, from any Quorate package.
 *
 * `false` is a guarantee that this write has not taken effect and never will, so a retry cannot apply it
 * twice. Anything without that guarantee gives `true`: a timeout, a call that may have been applied
 * in part, a successful outcome, and an error that Quorate does not know.
 */
export function mayHaveBeenApplied(errorOrOutcome: unknown): boolean {
  if (typeof errorOrOutcome !== "object" || errorOrOutcome === null) return true;
  if ("mayHaveBeenApplied" in errorOrOutcome) return errorOrOutcome.mayHaveBeenApplied !== false;
  if ("stack" in errorOrOutcome) return true;
  const { kind, reason } = errorOrOutcome as { readonly kind?: unknown; readonly reason?: unknown };
  // An expired session has lost the record of whether an earlier attempt was applied.
  return kind !== "rejected" || reason === "session-expired";
}

/**
 * Lists the codes of an error class that prove that the failed call had no effect. Call it in a
 * static block. Without it, only `invalid-option` does.
 */
export function declareNoEffect<Code extends string>(
  errorClass: { readonly prototype: Error & { readonly code: Code } },
  codes: readonly NoInfer<Code>[],
): void {
  Object.defineProperty(errorClass.prototype, NO_EFFECT_CODES, { value: codes });
}

/** Whether an error's code leaves open that its call had an effect. */
export function codeAllowsEffect(error: CodedError): boolean {
  const { code, cause, [NO_EFFECT_CODES]: codes = DEFAULT_NO_EFFECT_CODES } = error;
  if (!codes.includes(code)) return true;
  // An error that only rewords its cause keeps the cause's doubt.
  const reworded = cause as { code?: unknown; mayHaveBeenApplied?: unknown } | null | undefined;
  return reworded?.code === code && reworded.mayHaveBeenApplied === true;
}

/** Records that the call that throws `error` had no effect, whatever its class and code. */
export function markNotApplied<T>(error: T): T {
  return mark(error, false);
}

/** Records that an earlier attempt or step of the call that throws `error` may have had an effect. */
export function markMaybeApplied<T>(error: T): T {
  return mayHaveBeenApplied(error) ? error : mark(error, true);
}

/** Runs the part of a call that is not atomic, so that none of its errors denies an effect. */
export async function nonAtomically<T>(steps: () => Promise<T>): Promise<T> {
  try {
    return await steps();
  } catch (error) {
    throw markMaybeApplied(error);
  }
}

/** The property is not enumerable, so printed, compared and serialized errors do not have it. */
function mark<T>(error: T, value: boolean): T {
  if (typeof error === "object" && error !== null && "stack" in error) {
    Reflect.defineProperty(error, "mayHaveBeenApplied", { value, configurable: true });
  }
  return error;
}
