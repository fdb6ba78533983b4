import { basename } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { describeValue } from "@quorate/runtime/options/internal";

/**
 * The reason for a `WalError`. The list is closed, so callers may switch on it exhaustively.
 *
 * - `invalid-option`: an option or argument has the wrong type or is outside its range.
 * - `damaged`: acknowledged data is corrupt or missing; `segment` and `offset` give the location.
 *   The files were not modified. Restore a backup or rebuild the replica; do not just delete them.
 * - `unsupported-version`: `segment` has a format version that this release cannot read. Use the
 *   release that wrote it.
 * - `too-large`: a record exceeds `maxRecordBytes`, or one call exceeds `maxQueuedBytes`. Nothing
 *   was appended.
 * - `overloaded`: the write queue is full (`maxQueuedBytes`). Nothing was appended; retry later.
 * - `out-of-range`: an index or place is not in the log, or no longer is. Nothing was changed.
 * - `unreadable`: a read from the file system failed (see `cause`). The log still accepts writes.
 * - `failed`: the log could not be opened, or a write, sync or directory update failed (see
 *   `cause`). Pending writes may or may not be durable. Later calls reject with the same error
 *   until the log is reopened.
 * - `closed`: the log was closed, or this process opened its directory again.
 */
export type WalErrorCode =
  | "invalid-option"
  | "damaged"
  | "unsupported-version"
  | "too-large"
  | "overloaded"
  | "out-of-range"
  | "unreadable"
  | "failed"
  | "closed";

/** A location in the log's files. */
export interface WalPosition {
  /** File name of the segment. */
  readonly segment: string;
  /** Byte offset in that file. */
  readonly offset: number;
}

/** The error class of this package. */
export class WalError extends QuorateError<WalErrorCode> {
  static {
    brandError(this, "WalError");
    declareNoEffect(this, [
      "invalid-option",
      "unsupported-version",
      "too-large",
      "overloaded",
      "out-of-range",
    ]);
  }

  override readonly name = "WalError";
  /** File name of the affected segment. Set for `damaged` and `unsupported-version`. */
  readonly segment: string | undefined;
  /** Byte offset in `segment`. Set whenever `segment` is. */
  readonly offset: number | undefined;
  /** The directory that contains `segment`. Set if the error comes from `openWal`. */
  readonly directory: string | undefined;

  constructor(
    code: WalErrorCode,
    message: string,
    options: ErrorOptions & { readonly at?: WalPosition; readonly directory?: string } = {},
  ) {
    super(code, message, options.cause === undefined ? undefined : { cause: options.cause });
    this.segment = options.at?.segment;
    this.offset = options.at?.offset;
    this.directory = options.directory;
  }
}

/** Creates a `damaged` error whose message starts with the location. */
export function damaged(at: WalPosition, problem: string): WalError {
  return new WalError("damaged", `${at.segment} at byte ${at.offset}: ${problem}`, { at });
}

/** Converts corruption that the file system itself detected, as an encrypting one does. */
export function damagedFile(error: FileSystemError): WalError {
  const at = { segment: basename(error.path), offset: 0 };
  return new WalError("damaged", error.message, { at, cause: error });
}

/** Creates a `failed` error whose message includes that of its cause. */
export function failed(summary: string, cause: unknown): WalError {
  const detail = cause instanceof Error ? cause.message : describeValue(cause);
  return new WalError("failed", `${summary}: ${detail}`, { cause });
}

/** Converts any failure of `openWal` to a `WalError` that names the directory. */
export function openError(thrown: unknown, directory: string): WalError {
  const summary = `cannot open the log in ${directory}`;
  const isCorruptFile = thrown instanceof FileSystemError && thrown.code === "damaged";
  const error = isCorruptFile ? damagedFile(thrown) : thrown;
  if (!(error instanceof WalError)) return failed(summary, error);
  const { code, message, segment, offset, cause } = error;
  if (segment === undefined || offset === undefined) return error;
  return new WalError(code, `${summary}: ${message}`, {
    at: { segment, offset },
    directory,
    cause,
  });
}
