import type { Clock } from "@quorate/runtime";
import { checkRead } from "../../call-arguments.ts";
import type { ReadOptions, ReadResult } from "../../replicated-log.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { Applier } from "../write/applier.ts";
import type { LinearizableReads, PendingRead } from "./linearizable-reads.ts";
import { DEFAULT_TIMEOUT_MS } from "../node-options.ts";

const FAILURES = {
  stopped: () => new ReplicationError("stopped", "the node was stopped"),
  timeout: () => new ReplicationError("unavailable", "no leader confirmed this read in time"),
};

/** Maximum number of reads awaiting confirmation. More fail as `unavailable`. */
const MAX_WAITING_READS = 100_000;

interface Parts {
  /** @throws {ReplicationError} `stopped`. */
  readonly running: () => { readonly applier: Applier; readonly reads: LinearizableReads };
  readonly clock: Clock;
}

/**
 * Implements `ReplicatedLog.read`: runs `query` once this node is as fresh as the options require.
 */
export function readWhenFresh<S, A>(
  query: (state: S) => A,
  state: S,
  options: ReadOptions,
  { running, clock }: Parts,
): Promise<ReadResult<A>> {
  return new Promise((resolve, reject) => {
    checkRead(query, options);
    const { consistency = "linearizable", signal, timeoutMs = DEFAULT_TIMEOUT_MS } = options;
    signal?.throwIfAborted();
    const { applier, reads } = running();
    const respond = (): void => resolve({ index: applier.last.index, value: query(state) });
    if (consistency === "stale") return respond();
    if (reads.size >= MAX_WAITING_READS) {
      throw new ReplicationError(
        "unavailable",
        `${reads.size} reads are already waiting for confirmation`,
      );
    }
    addRead(reads, { deadlineMs: clock.now() + timeoutMs, signal, respond, reject });
  });
}

/** A caller that waits for a linearizable read. */
interface ReadCaller {
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  /** Runs the query. An error that it throws is passed to `reject`. */
  readonly respond: () => void;
  readonly reject: (reason: unknown) => void;
}

/** Queues a read until it is served, fails or is aborted. */
function addRead(reads: LinearizableReads, caller: ReadCaller): void {
  const { deadlineMs, signal, respond, reject } = caller;
  const abort = (): void => {
    reads.forget(read);
    reject(signal?.reason);
  };
  const read: PendingRead = {
    deadlineMs,
    serve: () => {
      signal?.removeEventListener("abort", abort);
      try {
        respond();
      } catch (error) {
        reject(error);
      }
    },
    fail: (reason) => {
      signal?.removeEventListener("abort", abort);
      reject(FAILURES[reason]());
    },
  };
  signal?.addEventListener("abort", abort, { once: true });
  reads.add(read);
}
