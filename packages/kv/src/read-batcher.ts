import { type ReadConsistency, type ReplicatedLog, ReplicationError } from "@quorate/replication";
import type { ReplyBatch } from "./reply-batch.ts";
import type { KvStateMachine } from "./kv-state-machine.ts";
import { DEFERRED } from "./protocol/protocol.ts";

/** A read, and the position of its reply. */
interface PendingRead {
  readonly command: Uint8Array;
  readonly replies: ReplyBatch;
  readonly at: number;
}

/**
 * Batches the reads that arrive in one turn of the event loop into one `log.read`, which costs more
 * than the queries themselves.
 */
export class ReadBatcher {
  readonly #log: ReplicatedLog<KvStateMachine>;
  readonly #consistency: ReadConsistency;
  /** Bounded by the transport's limit on requests in flight. */
  #reads: PendingRead[] = [];
  #timeoutMs = 0;

  constructor(log: ReplicatedLog<KvStateMachine>, consistency: ReadConsistency) {
    this.#log = log;
    this.#consistency = consistency;
  }

  /** The batch uses the longest timeout. A client with a shorter one times out on its side. */
  add(read: PendingRead, timeoutMs: number): void {
    if (this.#reads.push(read) === 1) {
      this.#timeoutMs = 0;
      queueMicrotask(() => this.#flush());
    }
    this.#timeoutMs = Math.max(this.#timeoutMs, timeoutMs);
  }

  #flush(): void {
    const reads = this.#reads;
    this.#reads = [];
    const options = { consistency: this.#consistency, timeoutMs: this.#timeoutMs };
    this.#log
      .read((state) => reads.map((read) => runQuery(state, read)), options)
      .then(
        ({ index, value }) => {
          for (let each = 0; each < reads.length; each++) {
            const { replies, at } = reads[each]!;
            const result = value[each];
            replies.set(at, result ? { kind: "value", index, result } : DEFERRED);
          }
        },
        (error: unknown) => this.#fail(reads, error),
      );
  }

  #fail(reads: readonly PendingRead[], error: unknown): void {
    const isUnavailable = error instanceof ReplicationError && error.code !== "invalid-option";
    const { leader } = this.#log.status();
    for (const { replies, at } of reads) {
      if (isUnavailable) replies.set(at, { kind: "unreadable", leader });
      else replies.failed(at, error);
    }
  }
}

/** Runs the query. Returns undefined if the reply message is already full. */
function runQuery(
  state: KvStateMachine,
  { command, replies }: PendingRead,
): Uint8Array | undefined {
  if (!replies.hasCapacity) return undefined;
  const result = state.query(command);
  replies.reserve(result.length);
  return result;
}
