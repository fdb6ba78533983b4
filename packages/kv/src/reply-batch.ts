import { ReplicationError } from "@quorate/replication";
import { commandErrorCode } from "./kv-error.ts";
import type { Reply } from "./protocol/protocol.ts";

/** Collects the replies to one request message. They are sent together once all are ready. */
export class ReplyBatch {
  /**
   * Rejects only with an unexpected error, not one caused by the cluster's state or the request.
   */
  readonly complete: Promise<readonly Reply[]>;
  readonly #replies: Reply[];
  readonly #maxBytes: number;
  #resolve!: (replies: readonly Reply[]) => void;
  #reject!: (reason: unknown) => void;
  #missing: number;
  #bytes = 0;

  constructor(count: number, maxBytes: number) {
    this.#replies = Array<Reply>(count);
    this.#missing = count;
    this.#maxBytes = maxBytes;
    this.complete = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  /** Whether another reply fits in the message. If not, computing it would be wasted work. */
  get hasCapacity(): boolean {
    return this.#bytes <= this.#maxBytes;
  }

  /** Accounts for a reply of this size. */
  reserve(bytes: number): void {
    this.#bytes += bytes;
  }

  set(at: number, reply: Reply): void {
    this.#replies[at] = reply;
    if (--this.#missing === 0) this.#resolve(this.#replies);
  }

  failed(at: number, error: unknown): void {
    const reply = errorReply(error);
    if (reply) this.set(at, reply);
    else this.#reject(error);
  }
}

/** Converts an error about an invalid request to a reply. Returns undefined for other errors. */
export function errorReply(error: unknown): Reply | undefined {
  const isInvalid = error instanceof ReplicationError && error.code === "invalid-option";
  const code = isInvalid ? "malformed" : commandErrorCode(error);
  return code && { kind: "refused", code };
}
