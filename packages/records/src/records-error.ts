import { brandError, QuorateError } from "@quorate/runtime/errors";
import { Validator } from "@quorate/runtime/options";

/** Where something is in what was read, as far as it is known. */
export interface RecordPlace {
  /** Bytes from the beginning, of what it was unpacked and decoded to. */
  readonly offset: number;
  /** From 1 on, where the bytes begin that were given to be read. */
  readonly line?: number;
}

/**
 * - `invalid-option`: the caller's mistake.
 * - `invalid-input`: the data cannot be read at all: damaged, no text, another format or encoding.
 * - `invalid-record`: one record cannot be read; the others can.
 * - `record-too-large`: it has more bytes than `maxRecordBytes`.
 */
export type RecordsErrorCode =
  | "invalid-option"
  | "invalid-input"
  | "invalid-record"
  | "record-too-large";

export class RecordsError extends QuorateError<RecordsErrorCode> {
  static {
    brandError(this, "RecordsError");
  }

  override readonly name = "RecordsError";
  /** The message without the place. */
  readonly reason: string;
  readonly place: RecordPlace | undefined;

  constructor(
    code: RecordsErrorCode,
    reason: string,
    { cause, place }: { readonly cause?: unknown; readonly place?: RecordPlace } = {},
  ) {
    const where =
      place && (place.line === undefined ? `byte ${place.offset}` : `line ${place.line}`);
    super(code, where ? `${reason} (${where})` : reason, cause === undefined ? {} : { cause });
    this.reason = reason;
    this.place = place;
  }
}

/** Validates options and arguments, and throws `invalid-option`. */
export const validate: Validator = new Validator(
  (message) => new RecordsError("invalid-option", message),
);
