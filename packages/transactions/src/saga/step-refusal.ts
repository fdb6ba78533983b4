/** Recognizes the errors that state that a step has had no effect. No other error proves that. */
import { QuorateError } from "@quorate/runtime/errors";
import { brandError, markNotApplied } from "@quorate/runtime/errors/internal";

/**
 * Throw it from a saga's step that has had no effect and never will, such as a charge that was
 * declined. Up to the pivot, it undoes the saga.
 */
export class StepRefusedError extends QuorateError {
  static {
    brandError(this, "StepRefusedError");
  }

  override readonly name: string = "StepRefusedError";

  /** @param options `code` becomes the `code` of the saga's outcome, and defaults to `refused`. */
  constructor(message: string, options: ErrorOptions & { readonly code?: string } = {}) {
    super(options.code ?? "refused", message, options);
    markNotApplied(this);
  }
}

/** Timeout, too early, too many requests and cancelled: none reports the outcome of a request. */
const UNDECIDED_STATUSES: ReadonlySet<number> = new Set([408, 425, 429, 499]);
/** Unauthenticated, and conflict, which may mean that an earlier request is running or succeeded. */
const ATTEMPT_STATUSES: ReadonlySet<number> = new Set([401, 409]);
/** Errors that are examined, which also ends a cycle of causes. */
const MAX_ERRORS = 32;

/**
 * Returns the refusal that `thrown` states, if any. The first error in the chain of causes that is a
 * `StepRefusedError` or has an HTTP status decides. An `attempt` refusal states nothing about
 * earlier requests with the same key.
 */
export function refusalIn(thrown: unknown): "final" | "attempt" | undefined {
  let error: any = thrown;
  try {
    for (let depth = 0; error && depth < MAX_ERRORS; depth++, error = error.cause) {
      if (error instanceof StepRefusedError) return "final";
      const { response, $metadata } = error;
      const fields = [error.status, error.statusCode, response?.status, response?.statusCode];
      const status = [...fields, $metadata?.httpStatusCode]
        .map(Number)
        .find((each) => each >= 100 && each < 600);
      if (status === undefined) continue;
      if (status < 400 || status >= 500 || UNDECIDED_STATUSES.has(status)) return undefined;
      // The AWS SDK sets `$metadata`, and many of its services also throttle with the status 400.
      return ATTEMPT_STATUSES.has(status) || $metadata ? "attempt" : "final";
    }
  } catch {
    // A getter has thrown, so the error states nothing.
  }
  return undefined;
}
