import { isProgrammingError, messageOf } from "@quorate/runtime/options/internal";
import { DfsError, type DfsErrorCode } from "../dfs-error.ts";

/** An HTTP status, and the Java class that Hadoop's clients throw for it. */
type ExceptionKind = readonly [status: number, javaClassName: string];

export const ILLEGAL_ARGUMENT: ExceptionKind = [400, "java.lang.IllegalArgumentException"];
export const IO_ERROR: ExceptionKind = [403, "java.io.IOException"];
export const END_OF_FILE: ExceptionKind = [403, "java.io.EOFException"];
export const FILE_NOT_FOUND: ExceptionKind = [404, "java.io.FileNotFoundException"];
const RUNTIME_ERROR: ExceptionKind = [500, "java.lang.RuntimeException"];

/** Any other code is an `IO_ERROR`. */
const KINDS_BY_CODE: Partial<Record<DfsErrorCode, ExceptionKind>> = {
  "not-found": FILE_NOT_FOUND,
  "is-a-folder": FILE_NOT_FOUND,
  "invalid-path": ILLEGAL_ARGUMENT,
  "invalid-option": ILLEGAL_ARGUMENT,
  "already-exists": [403, "org.apache.hadoop.fs.FileAlreadyExistsException"],
  "not-a-folder": [403, "org.apache.hadoop.fs.ParentNotDirectoryException"],
  "not-empty": [403, "org.apache.hadoop.fs.PathIsNotEmptyDirectoryException"],
};

/** An error response of WebHDFS. */
export class RemoteException extends Error {
  readonly status: number;
  readonly #javaClassName: string;

  constructor([status, javaClassName]: ExceptionKind, message: string) {
    super(message);
    this.status = status;
    this.#javaClassName = javaClassName;
  }

  /** Converts whatever an operation threw. */
  static from(error: unknown): RemoteException {
    if (error instanceof RemoteException) return error;
    const kind = error instanceof DfsError ? KINDS_BY_CODE[error.code] : undefined;
    const fallback = isProgrammingError(error) ? RUNTIME_ERROR : IO_ERROR;
    return new RemoteException(kind ?? fallback, messageOf(error));
  }

  /** The response body. */
  get json(): object {
    const javaClassName = this.#javaClassName;
    const exception = javaClassName.split(".").at(-1);
    return { RemoteException: { exception, javaClassName, message: this.message } };
  }
}
