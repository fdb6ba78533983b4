import type { TraceHeaders } from "@quorate/runtime/tracing";
import { TransportError } from "@quorate/transport";
import { wasNotSent } from "@quorate/transport/internal";
import { decodeBatch, isBatch } from "../codec/batch.ts";
import { decodeResult } from "../codec/decode-result.ts";
import type { CommandResult, RefusedResult } from "../operation-result.ts";
import type { Reply, Request } from "../protocol/protocol.ts";
import type { Abandoned, Task } from "./attempts.ts";
import type { ClientSession } from "./client-sessions.ts";
import type { RejectedWrite, UnknownWrite, WriteOutcome } from "./write-outcome.ts";

/** The session expired and no attempt was accepted, so the write can restart in a new session. */
const RESTART: { readonly kind: "restart" } = { kind: "restart" };

/** The result of a command, or of each write that a batch has applied or refused. */
export type WriteResult =
  | Exclude<CommandResult, RefusedResult>
  | { readonly kind: "batch"; readonly results: readonly CommandResult[] };

/** The outcome of a write within one session. */
export type Written = WriteOutcome<WriteResult> | typeof RESTART;

/** One write in one session. All its attempts have the same sequence number. */
export class WriteTask implements Task<Written> {
  readonly traceHeaders: TraceHeaders | undefined;
  readonly #command: Uint8Array;
  readonly #session: ClientSession;
  readonly #sequence: number;
  /** Whether an attempt may be in the log or may still reach it. */
  #maybeAccepted = false;

  constructor(command: Uint8Array, session: ClientSession, traceHeaders?: TraceHeaders) {
    this.traceHeaders = traceHeaders;
    this.#command = command;
    this.#session = session;
    this.#sequence = session.sequences.allocate();
  }

  request(timeoutMs: number): Request {
    return {
      kind: "propose",
      timeoutMs,
      sessionId: this.#session.id,
      sequence: this.#sequence,
      // Read for each attempt, because other writes may have finished since the previous one.
      answeredBelow: this.#session.sequences.answeredBelow,
      command: this.#command,
    };
  }

  onReply(reply: Reply): Written | undefined {
    switch (reply.kind) {
      case "committed":
        return this.#committed(reply.index, reply.result);
      case "refused":
        return this.#rejectAttempt(reply.code);
      case "rejected":
        if (reply.reason === "too-large") return this.#rejectAttempt("request-too-large");
        if (reply.reason !== "session-expired") return undefined;
        return this.#maybeAccepted ? unknown("session-expired") : RESTART;
      case "unknown":
        this.#maybeAccepted = true;
        return undefined;
      case "session":
      case "value":
      case "unreadable":
      case "kept":
      case "time-to-live":
      case "leases":
      case "deferred":
        this.#maybeAccepted = true; // Not a reply to a write, so the node may have done anything.
        return undefined;
    }
  }

  onError(error: Error): Written | undefined {
    if (!wasNotSent(error)) this.#maybeAccepted = true;
    if (error instanceof TransportError && error.code === "too-large") {
      return this.#rejectAttempt("request-too-large");
    }
    return undefined;
  }

  /** A node's rejection covers only this attempt. If an earlier one may be in the log, retry. */
  #rejectAttempt(reason: RejectedWrite["reason"]): Written | undefined {
    return this.#maybeAccepted ? undefined : rejected(reason);
  }

  #committed(index: number, bytes: Uint8Array): Written | undefined {
    let result: WriteResult | RefusedResult;
    try {
      result = isBatch(bytes)
        ? { kind: "batch", results: decodeBatch(bytes).map((each) => decodeResult(each)) }
        : decodeResult(bytes);
    } catch {
      this.#maybeAccepted = true; // The node may run a later version. Another node may be compatible.
      return undefined;
    }
    // The state machine rejected the command on every replica, so it changed nothing.
    if (result.kind === "refused") return rejected(result.code);
    return { kind: "committed", index, result };
  }

  /** Returns the outcome of a write that was abandoned. */
  abandoned(end: Abandoned): RejectedWrite | UnknownWrite {
    return this.#maybeAccepted ? unknown(end.reason) : notAccepted(end);
  }

  /** Releases the sequence number. No attempt may follow. */
  end(): void {
    this.#session.sequences.end(this.#sequence);
  }
}

/** Returns the outcome of an abandoned write that no node can have accepted. */
export function notAccepted({ reason, cause }: Abandoned): RejectedWrite {
  if (reason !== "timeout") return rejected(reason);
  const overloaded =
    cause instanceof TransportError
      ? cause.code === "overloaded"
      : cause && "reason" in cause && cause.reason === "overloaded";
  return rejected(overloaded ? "overloaded" : "unavailable");
}

export function rejected(reason: RejectedWrite["reason"]): RejectedWrite {
  return { kind: "rejected", reason };
}

function unknown(reason: UnknownWrite["reason"]): UnknownWrite {
  return { kind: "unknown", reason };
}
