import type { MessagePort } from "node:worker_threads";
import { messageOf } from "@quorate/runtime/options/internal";
import type { LogLine } from "@quorate/runtime/threads/internal";
import type { RecordLocation } from "../base/record-location.ts";
import type { ErrorPolicy } from "../core/channels/error-policy.ts";
import type { ExchangeBatch } from "../core/exchange/exchange-batch.ts";
import type { StateBackendReference } from "../core/state/state-backend.ts";
import { StreamError, type StreamErrorCode } from "../base/stream-error.ts";
import type { SubtaskMetrics } from "../run/metrics.ts";
import { MAX_CAUSES } from "../base/permanent-failure.ts";
import type { CheckpointPart } from "../run/subtask.ts";

/** The `workerData` of a subtask's thread. */
export interface ThreadData {
  /** URL of the module that builds the pipeline. */
  readonly program: string;
  readonly argument: unknown;
  readonly subtask: number;
  readonly subtasks: number;
  /** Ports to the other threads, by subtask. The thread's own entry is null. */
  readonly peers: readonly (MessagePort | null)[];
  readonly restored: readonly SentLayer[];
  /** The result of `alignmentMemory`. */
  readonly alignment: SharedArrayBuffer;
  readonly options: ThreadOptions;
  /** Whether the thread sends its warnings to its parent. */
  readonly forwardsLogs: boolean;
}

/** A layer as sent to a thread. A key group that is null is requested on demand. */
export interface SentLayer {
  readonly id: number;
  readonly operators: ReadonlyMap<
    string,
    { readonly own: readonly Uint8Array[]; readonly groups: ReadonlyMap<number, Uint8Array | null> }
  >;
}

/** Identifies the stored rows that a thread requests. */
export interface RowsPlace {
  readonly layer: number;
  readonly operator: string;
  readonly group: number;
}

/** The run options that a thread needs, as plain data. */
export interface ThreadOptions {
  readonly keyGroups: number;
  readonly sinkRecords: number;
  readonly maxDriftMs: number;
  readonly tickMs: number;
  readonly isObserved: boolean;
  readonly hasDurableCheckpoints?: boolean;
  readonly checkpointLocation?: string | undefined;
  readonly checkpointStoreId?: string | undefined;
  readonly closeWindowsAtEnd: boolean | undefined;
  readonly onError: ErrorPolicy;
  readonly allowDropped: readonly string[];
  /** The module and options from which the thread creates the state backend. */
  readonly state: StateBackendReference | undefined;
  readonly batchRecords: number;
  readonly credits: number;
}

export type ThreadCommand =
  | { readonly kind: "start" }
  | { readonly kind: "barrier"; readonly id: number; readonly isFinal: boolean }
  | { readonly kind: "commit"; readonly id: number }
  | { readonly kind: "metrics" }
  | { readonly kind: "rows"; readonly call: number; readonly bytes: Uint8Array }
  | { readonly kind: "unread"; readonly call: number; readonly error: SentError }
  | { readonly kind: "close" };

export type ThreadEvent =
  | { readonly kind: "started" | "ended" | "closed" }
  | { readonly kind: "read"; readonly call: number; readonly rows: RowsPlace }
  | { readonly kind: "part"; readonly part: CheckpointPart }
  | { readonly kind: "deferring"; readonly isDeferring: boolean }
  | { readonly kind: "needs-checkpoint" }
  | { readonly kind: "committed"; readonly id: number }
  | { readonly kind: "metrics"; readonly metrics: SubtaskMetrics }
  | { readonly kind: "log"; readonly line: LogLine }
  | { readonly kind: "failed"; readonly error: SentError };

/** A message between workers: a batch for an edge, or credit for processed batches. */
export type PeerMessage =
  | { readonly edge: number; readonly batch: ExchangeBatch }
  | { readonly edge: number; readonly credit: number };

/** An error as plain data. */
export interface SentError {
  readonly code: StreamErrorCode;
  readonly message: string;
  readonly stack: string | undefined;
  readonly place: RecordLocation | undefined;
  readonly cause: SentCause;
}

/** A copy of a cause, with the fields that decide whether the run restarts. */
interface SentCause {
  readonly name: string;
  readonly message: string;
  readonly stack?: string;
  readonly code?: string;
  readonly syscall?: string;
  readonly cause?: SentCause;
}

export function sentError(error: unknown): SentError {
  const failure = error instanceof Error ? error : new Error(messageOf(error));
  const { code = "worker-failed", place } = failure instanceof StreamError ? failure : {};
  const isWrapper = failure instanceof StreamError && failure.cause instanceof Error;
  return {
    code,
    message: failure.message,
    stack: failure.stack,
    place,
    cause: sentCause(isWrapper ? (failure.cause as Error) : failure, MAX_CAUSES),
  };
}

function sentCause(error: NodeJS.ErrnoException, depth: number): SentCause {
  const { name, message, stack, code, syscall, cause } = error;
  return {
    name,
    message,
    ...(stack !== undefined && { stack }),
    ...(typeof code === "string" && { code }),
    ...(typeof syscall === "string" && { syscall }),
    ...(cause instanceof Error && depth > 1 && { cause: sentCause(cause, depth - 1) }),
  };
}

function receivedCause({ cause, ...fields }: SentCause): Error {
  return Object.assign(new Error(fields.message, cause && { cause: receivedCause(cause) }), fields);
}

/** Rebuilds an error, with the stack trace from the thread that threw it. */
export function receivedError({ code, message, stack, place, cause }: SentError): StreamError {
  const error = new StreamError(code, message, {
    cause: receivedCause(cause),
    place,
  });
  return stack === undefined ? error : Object.assign(error, { stack });
}
