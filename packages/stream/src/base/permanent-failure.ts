import { isProgrammingError } from "@quorate/runtime/options/internal";

/** The fields of an error that are inspected. Errors from worker threads are copies of these. */
interface ErrorFields {
  readonly name?: unknown;
  readonly code?: unknown;
  readonly syscall?: unknown;
  readonly place?: unknown;
  readonly cause?: unknown;
}

/** Longest chain of causes that is inspected, or copied from a worker thread. */
export const MAX_CAUSES = 8;

/** Codes of failures that the same program would hit again on the same input. */
const PERMANENT_CODES: ReadonlySet<unknown> = new Set([
  "invalid-option",
  "invalid-graph",
  "invalid-timestamp",
  "invalid-record",
  "window-too-large",
  "incompatible-state",
  "damaged-checkpoint",
  "position-lost",
  "transaction-lost",
  "fenced",
]);

/** Codes that only say where a failure happened. Their cause decides. */
const WRAPPER_CODES: ReadonlySet<unknown> = new Set([
  "record-failed",
  "source-failed",
  "sink-failed",
  "commit-failed",
  "worker-failed",
]);

/** Error codes for a name that the file system cannot store. */
const NAME_CODES: ReadonlySet<unknown> = new Set(["ENAMETOOLONG", "EILSEQ"]);

const PATH_CODES: ReadonlySet<unknown> = new Set([
  "ENOENT",
  "ENOTDIR",
  "EISDIR",
  "EACCES",
  "EROFS",
  "ELOOP",
]);

const brokenStreamErrors = new WeakSet<object>();

/**
 * Marks the error of a stream that the pipeline was built with. A restart would use the same broken
 * stream. The mark is not copied from a worker thread, whose restart builds the pipeline again.
 */
export function brokenStream<E>(error: E): E {
  brokenStreamErrors.add(Object(error) as object);
  return error;
}

/**
 * Whether a restart cannot fix a failure, such as a programming or configuration error.
 *
 * @param hasCheckpointed Whether the run has completed a checkpoint. From then on its paths are
 * taken to be right, and a missing file may be a temporary problem.
 */
export function isPermanentFailure(failure: unknown, hasCheckpointed: boolean): boolean {
  let error = (failure ?? {}) as ErrorFields;
  const isAtRecord = error.place !== undefined;
  for (let depth = 0; depth < MAX_CAUSES && WRAPPER_CODES.has(error.code); depth++) {
    error = error.cause ?? {};
  }
  // The codec has rejected a value, which a replay would produce again.
  if (error.code === "state-failed" && (error.cause as ErrorFields)?.code === "invalid-record")
    return true;
  if (PERMANENT_CODES.has(error.code) || brokenStreamErrors.has(error)) return true;
  // The system's code, such as ENOENT, is in the cause.
  if (error.name === "FileSystemError") error = error.cause ?? {};
  if (NAME_CODES.has(error.code)) return true;
  // A Unix socket is missing while its server restarts.
  if (PATH_CODES.has(error.code)) return !hasCheckpointed && error.syscall !== "connect";
  // Parsing the same record fails again, but parsing the response to a call may succeed.
  if (error.name === "SyntaxError") return isAtRecord;
  if (error.name === "RangeError") return error.cause === undefined;
  return isProgrammingError(error);
}
