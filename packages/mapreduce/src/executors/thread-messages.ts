import { messageOf } from "@quorate/runtime/options/internal";
import type { LogLine } from "@quorate/runtime/threads/internal";
import {
  MapReduceError,
  type MapReduceErrorCode,
  type RecordLocation,
} from "../mapreduce-error.ts";
import type { TaskReport } from "../task-report.ts";
import type { MapReport, TaskOptions, TaskProgress } from "../task/task.ts";
import type { JobReference } from "./job-reference.ts";
import type { Assignment } from "./worker.ts";

/** The `workerData` of a thread. */
export interface ThreadData {
  readonly job: JobReference;
  readonly memoryBytes: number;
  readonly options: TaskOptions;
  /** Whether the thread sends its warnings to its parent. */
  readonly forwardsLogs?: boolean;
  /** The heap and buffers that the thread may carry into a chain's next step. Unset without reuse. */
  readonly maxLeftoverBytes?: number | undefined;
}

/** A message to a thread: an assignment, or the step that the following assignments belong to. */
export type ThreadRequest = Assignment | JobReference;

/** A message from a thread about its current assignment. */
export type ThreadMessage =
  | { readonly kind: "progress"; readonly done: TaskProgress }
  | { readonly kind: "large-group"; readonly key: string | undefined }
  | { readonly kind: "log"; readonly line: LogLine }
  | { readonly kind: "done"; readonly report: MapReport | TaskReport; readonly canReload: boolean }
  | { readonly kind: "reloaded" }
  | { readonly kind: "reload-failed" }
  | { readonly kind: "failed"; readonly error: SentError };

/** A `MapReduceError` as plain data. */
export interface SentError {
  readonly code: MapReduceErrorCode;
  readonly message: string;
  readonly stack: string | undefined;
  readonly place: RecordLocation | undefined;
  readonly cause: SentCause | undefined;
}

interface SentCause {
  readonly name: string;
  readonly message: string;
  readonly stack?: string;
  /** The message of its own cause. A `TypeError` that has one is not a programming error. */
  readonly cause?: string;
}

export function sentError({ code, message, stack, place, cause }: MapReduceError): SentError {
  const sent = cause instanceof Error ? sentCause(cause) : undefined;
  return { code, message, stack, place, cause: sent };
}

function sentCause({ name, message, stack, cause }: Error): SentCause {
  return {
    name,
    message,
    ...(stack && { stack }),
    ...(cause !== undefined && { cause: messageOf(cause) }),
  };
}

/** Recreates the error with its original stack, which may point into the job's code. */
export function receivedError({ code, message, stack, place, cause }: SentError): MapReduceError {
  const error = new MapReduceError(code, message, {
    ...(cause && { cause: Object.assign(new Error(cause.message), cause) }),
    place,
  });
  return stack === undefined ? error : Object.assign(error, { stack });
}
