import { brandError, declareNoEffect } from "../error-brand.ts";
import { QuorateError } from "../errors.ts";
import { Validator } from "../options/validator.ts";

/** `unavailable` means that a retry may succeed, and that a write may have taken effect. */
export type S3ErrorCode = "invalid-option" | "not-found" | "refused" | "unavailable";

/** A failure of the S3 client. Each package converts it into its own error class. */
export class S3Error extends QuorateError<S3ErrorCode> {
  static {
    brandError(this, "S3Error");
    declareNoEffect(this, ["invalid-option", "not-found"]);
  }

  override readonly name = "S3Error";
  /** The server's error code, such as `PreconditionFailed`. */
  readonly reason: string | undefined;

  constructor(
    code: S3ErrorCode,
    message: string,
    options: ErrorOptions & { readonly reason?: string } = {},
  ) {
    super(code, message, options);
    this.reason = options.reason;
  }
}

export const validate: Validator = new Validator(
  (message) => new S3Error("invalid-option", message),
);

/** A rejection handler that turns `not-found` into `undefined`, and rethrows any other error. */
export function ifNotFound(error: unknown): undefined {
  if (error instanceof S3Error && error.code === "not-found") return undefined;
  throw error;
}

/** Whether the server rejected a request because of its `If-Match` or `If-None-Match` header. */
export function isConditionFailure(error: unknown): boolean {
  return error instanceof S3Error && error.reason === "PreconditionFailed";
}
