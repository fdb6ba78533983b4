import { brandError, declareNoEffect } from "./error-brand.ts";
import { QuorateError } from "./errors.ts";

/**
 * The reason a file operation failed:
 *
 * - `not-found`: the file or directory does not exist.
 * - `already-exists`: the path to create already exists.
 * - `no-space`: the disk is full, or a quota or size limit was reached. Some bytes may be written.
 * - `not-permitted`: the process lacks permission, or the file system is read-only.
 * - `too-many-open`: the process or the system has run out of file descriptors.
 * - `closed`: the file is already closed.
 * - `in-use`: the directory is locked. The message has the holder's process ID if it responds.
 * - `damaged`: a file system that verifies reads, such as an encrypted one, detected corruption.
 * - `invalid-option`: an argument has the wrong type or is out of range. Nothing was changed.
 * - `io-error`: any other failure; `cause` is the system's error. The file's state is unknown.
 */
export type FileSystemErrorCode =
  | "not-found"
  | "already-exists"
  | "no-space"
  | "not-permitted"
  | "too-many-open"
  | "closed"
  | "in-use"
  | "damaged"
  | "invalid-option"
  | "io-error";

/** The error class of all `FileSystem` and `File` operations. */
export class FileSystemError extends QuorateError<FileSystemErrorCode> {
  static {
    brandError(this, "FileSystemError");
    declareNoEffect(this, ["not-found", "already-exists", "closed", "in-use", "invalid-option"]);
  }

  override readonly name = "FileSystemError";
  /** The file or directory that the operation was called with. */
  readonly path: string;

  constructor(code: FileSystemErrorCode, path: string, message: string, options?: ErrorOptions) {
    super(code, message, options);
    this.path = path;
  }
}
