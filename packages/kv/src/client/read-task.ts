import type { ReadConsistency } from "@quorate/replication";
import { decodeResult } from "../codec/decode-result.ts";
import { KvError } from "../kv-error.ts";
import type { CommandResult, RefusedResult } from "../operation-result.ts";
import type { Reply, Request } from "../protocol/protocol.ts";
import type { Abandoned, Task } from "./attempts.ts";

/** One read. It changes nothing, so it can always be retried. */
export class ReadTask implements Task<CommandResult> {
  readonly #command: Uint8Array;
  readonly #consistency: ReadConsistency;

  constructor(command: Uint8Array, consistency: ReadConsistency) {
    this.#command = command;
    this.#consistency = consistency;
  }

  request(timeoutMs: number): Request {
    return { kind: "read", timeoutMs, consistency: this.#consistency, command: this.#command };
  }

  onReply(reply: Reply): CommandResult | undefined {
    if (reply.kind === "refused") return { kind: "refused", code: reply.code };
    return reply.kind === "value" ? decodeResult(reply.result) : undefined;
  }

  onError(): undefined {}
}

/** Returns the error for a read that the store rejected. */
export function rejectedReadError({ code }: RefusedResult): KvError {
  const hint =
    code === "result-too-large" ? "; the limit is 8 MiB, so read in pages with scan" : "";
  return new KvError(code, `the store rejected the read: ${code}${hint}`);
}

/** Returns the error for a read that was abandoned. */
export function abandonedReadError(
  { reason, cause }: Abandoned,
  signal: AbortSignal | undefined,
): unknown {
  if (reason === "aborted") return signal?.reason;
  if (reason === "stopped") return new KvError("stopped", "the client was stopped", { cause });
  const last = cause instanceof Error ? `; the last attempt failed with: ${cause.message}` : "";
  return new KvError("unavailable", `no node served the read before its deadline${last}`, {
    cause,
  });
}
