import { FileSystemError } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { MapReduceError } from "../mapreduce-error.ts";

const ADVICE: Partial<Record<FileSystemError["code"], string>> = {
  "no-space": "the disk is full; free some space, or choose another disk",
  "not-permitted": "permission denied; change the directory's permissions, or choose another one",
};

/**
 * Runs `operation`, and converts a disk error into `no-space` or `output-failed`.
 *
 * @param context The start of the error message, such as "cannot write /out/part-00000".
 */
export function writing<T>(context: string, operation: () => T): T {
  try {
    return operation();
  } catch (error) {
    throw outputError(context, error);
  }
}

/** Converts a disk error in the same way as `writing`. */
export function outputError(context: string, error: unknown): MapReduceError {
  if (error instanceof MapReduceError) return error;
  const code = error instanceof FileSystemError ? error.code : undefined;
  const message = `${context}: ${(code && ADVICE[code]) ?? messageOf(error)}`;
  return new MapReduceError(code === "no-space" ? code : "output-failed", message, {
    cause: error,
  });
}
