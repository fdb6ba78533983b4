import { FileSystemError, type FileSystemErrorCode } from "./file-system-error.ts";
import { describeValue } from "./options/describe-value.ts";

const CODES: Readonly<Record<string, FileSystemErrorCode>> = {
  ENOENT: "not-found",
  EEXIST: "already-exists",
  ENOSPC: "no-space",
  EDQUOT: "no-space",
  EFBIG: "no-space",
  EACCES: "not-permitted",
  EPERM: "not-permitted",
  EROFS: "not-permitted",
  EMFILE: "too-many-open",
  ENFILE: "too-many-open",
  EBADF: "closed",
  ERR_INVALID_ARG_TYPE: "invalid-option",
  ERR_INVALID_ARG_VALUE: "invalid-option",
};

/** Runs `operation` and converts its Node.js error into a `FileSystemError`. */
export async function translateErrors<T>(
  name: string,
  path: string,
  operation: () => Promise<T>,
): Promise<T> {
  try {
    return await operation();
  } catch (error) {
    throw fileSystemError(name, path, error);
  }
}

/**
 * Converts an error from `node:fs` into a `FileSystemError`, for code that calls that module directly.
 *
 * @param name The operation, as a verb that completes "cannot ...".
 */
export function fileSystemError(name: string, path: string, error: unknown): FileSystemError {
  const { code = "", message = describeValue(error) } = (error ??
    {}) as Partial<NodeJS.ErrnoException>;
  return new FileSystemError(
    CODES[code] ?? "io-error",
    path,
    `cannot ${name} ${path}: ${message}`,
    { cause: error },
  );
}
