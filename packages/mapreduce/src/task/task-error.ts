import { inspect } from "node:util";
import { FileSystemError } from "@quorate/runtime";
import { isProgrammingError, messageOf } from "@quorate/runtime/options/internal";
import { MapReduceError, type RecordLocation } from "../mapreduce-error.ts";
import type { TaskError } from "../task-report.ts";

const MAX_KEY_CHARACTERS = 100;

/** Converts whatever a task threw to a `MapReduceError`. */
export function taskError(error: unknown): MapReduceError {
  if (error instanceof MapReduceError) return error;
  const message = messageOf(error);
  if (error instanceof FileSystemError && error.code === "no-space") {
    const advice =
      "free some space, or choose another disk with scratchDirectory (on a cluster, a worker's directory)";
    return new MapReduceError("no-space", `the disk is full: ${message}; ${advice}`, {
      cause: error,
    });
  }
  return new MapReduceError("task-failed", message, { cause: error });
}

/** Converts an error to plain data for a journal or a message, without its stack and cause. */
export function plainError(error: unknown): TaskError {
  const { code, message, place } = taskError(error);
  return { code, message, ...(place && { place }) };
}

/** Whether a task ran out of memory or hit a programming error, so that a retry would fail too. */
export function isPermanentFailure({ cause }: MapReduceError): boolean {
  return isOutOfMemory(cause) || isProgrammingError(cause);
}

/** Whether Node.js terminated a worker thread because its heap was full. */
export function isOutOfMemory(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | undefined)?.code === "ERR_WORKER_OUT_OF_MEMORY";
}

/** Adds the record's place to an error from decoding or mapping it. */
export function mapFailure(error: unknown, place: RecordLocation): MapReduceError {
  if (error instanceof MapReduceError && error.place) return error;
  if (error instanceof MapReduceError) {
    return new MapReduceError(error.code, error.message, { cause: error, place });
  }
  const message = `map threw ${describeThrown(error)}`;
  return new MapReduceError("bad-record", message, { cause: error, place });
}

/** Whether an output has rejected a record, as opposed to a failure of the disk. */
export function isUnwritableRecord(error: unknown): error is MapReduceError {
  if (!(error instanceof MapReduceError)) return false;
  return error.code === "output-failed" && !(error.cause instanceof FileSystemError);
}

/** Adds the key to an error that the job's `reduce` threw. */
export function reduceFailure(error: unknown, key: unknown): MapReduceError {
  if (error instanceof MapReduceError) return error;
  const message = `reduce threw for key ${describeKey(key)}: ${describeThrown(error)}`;
  return new MapReduceError("bad-record", message, { cause: error });
}

/** Formats a key for an error message. */
export function describeKey(key: unknown): string {
  try {
    return JSON.stringify(key).slice(0, MAX_KEY_CHARACTERS);
  } catch {
    // A custom codec can return a value that JSON does not support, such as a bigint.
    return inspect(key).slice(0, MAX_KEY_CHARACTERS);
  }
}

function describeThrown(error: unknown): string {
  return error instanceof Error ? `${error.name}: ${error.message}` : messageOf(error);
}
