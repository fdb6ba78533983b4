import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/** The location of an error in the input. */
export interface RecordLocation {
  /** Offset in bytes. In a compressed or decoded input, it counts bytes of the resulting UTF-8. */
  readonly offset: number;
  /** Line number, if known. The first line that was read is 1. */
  readonly line?: number;
}

/**
 * - `invalid-option`: an option or argument is invalid.
 * - `invalid-input`: the input cannot be read at all, for example because it is corrupt or binary,
 *   or because its header is ambiguous.
 * - `invalid-record`: one record cannot be read or written. Other records are not affected.
 * - `record-too-large`: a record is longer than `maxRecordBytes`.
 */
export type RecordsErrorCode =
  | "invalid-option"
  | "invalid-input"
  | "invalid-record"
  | "record-too-large";

/** The error that this package throws. */
export class RecordsError extends QuorateError<RecordsErrorCode> {
  static {
    brandError(this, "RecordsError");
    declareNoEffect(this, [
      "invalid-option",
      "invalid-input",
      "invalid-record",
      "record-too-large",
    ]);
  }

  override readonly name = "RecordsError";
  /** The message without the place. */
  readonly reason: string;
  readonly place: RecordLocation | undefined;

  constructor(
    code: RecordsErrorCode,
    reason: string,
    { cause, place }: { readonly cause?: unknown; readonly place?: RecordLocation } = {},
  ) {
    const where =
      place && (place.line === undefined ? `byte ${place.offset}` : `line ${place.line}`);
    const printable = escapeControls(reason);
    super(
      code,
      where ? `${printable} (${where})` : printable,
      cause === undefined ? {} : { cause },
    );
    this.reason = printable;
    this.place = place;
  }
}

/** Messages quote the input, whose control characters must not reach a terminal. */
function escapeControls(text: string): string {
  return text.replaceAll(/(?!\t)\p{Cc}/gu, (character) =>
    character === "\n" ? "\\n" : `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Validates options and arguments, and throws `invalid-option`. */
export const validate: Validator = new Validator(
  (message) => new RecordsError("invalid-option", message),
);

/** Whether an error concerns the whole input, so that skipping a record would not resolve it. */
export function isInputError(error: unknown): error is RecordsError {
  return error instanceof RecordsError && error.code === "invalid-input";
}
