import { emitNodeFailure } from "@quorate/runtime/internal";
import type { QuorateError } from "@quorate/runtime/errors";
import {
  describeThrown,
  ReplicationError,
  type ReplicationErrorCode,
} from "../replication-error.ts";

/** Codes that identify the cause of a failure, whichever part of the node came across it. */
const SPECIFIC_CODES: readonly ReplicationErrorCode[] = [
  "data-lost",
  "wrong-directory",
  "invariant-broken",
  "state-machine-failed",
];

/** Returns the error that a failed node reports. Its message includes the chain of causes. */
export function failureOf(
  code: "storage-failed" | "invariant-broken",
  cause: unknown,
): ReplicationError {
  if (cause instanceof ReplicationError && SPECIFIC_CODES.includes(cause.code)) return cause;
  const isStorage = cause instanceof ReplicationError && cause.code === "storage-failed";
  return new ReplicationError(isStorage ? cause.code : code, describeThrown(cause), { cause });
}

/** Reports a node that failed while it had no `onFailure` listener. */
export function warnOfFailure(nodeId: string, error: QuorateError): void {
  emitNodeFailure(
    `node ${nodeId} has stopped (${error.code}) and has no onFailure listener: ${error.message}`,
    { node: nodeId, err: error },
  );
}
