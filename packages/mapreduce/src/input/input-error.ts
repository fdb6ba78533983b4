import { RecordsError, type RecordsErrorCode } from "@quorate/records";
import { FileSystemError } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import {
  MapReduceError,
  type MapReduceErrorCode,
  type RecordLocation,
} from "../mapreduce-error.ts";
import { s3PathOf } from "../s3/buckets.ts";

const ADVICE: Partial<Record<FileSystemError["code"], string>> = {
  "not-found":
    "no such file or directory; check the path (a relative path starts at the working directory)",
  "not-permitted": "permission denied; change its permissions, or run as a user who can read it",
  "too-many-open": "too many open files; raise the limit (ulimit -n)",
};

const CODES: Readonly<Record<RecordsErrorCode, MapReduceErrorCode>> = {
  "invalid-option": "invalid-job",
  "invalid-input": "invalid-input",
  "invalid-record": "bad-record",
  "record-too-large": "record-too-large",
};

/** Converts a disk error or a parse error into a `MapReduceError` that names the path. */
export function invalidInput(path: string, error: unknown, place?: RecordLocation): MapReduceError {
  if (error instanceof MapReduceError) return error;
  if (error instanceof RecordsError) {
    const exactPlace = error.place && { file: path, ...error.place };
    return new MapReduceError(CODES[error.code], error.reason, {
      cause: error,
      place: exactPlace ?? place,
    });
  }
  const advice = error instanceof FileSystemError ? adviceFor(error) : undefined;
  const message = `cannot read ${path}: ${advice ?? messageOf(error)}`;
  return new MapReduceError("invalid-input", message, { cause: error, place });
}

function adviceFor({ code, path }: FileSystemError): string | undefined {
  return code === "not-found" && s3PathOf(path) ? "no such object or directory" : ADVICE[code];
}
