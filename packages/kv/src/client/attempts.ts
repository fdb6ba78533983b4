import { Backoff, type Clock, pause, type Random } from "@quorate/runtime";
import type { TraceHeaders } from "@quorate/runtime/tracing";
import { type NodeId, type Transport, TransportError } from "@quorate/transport";
import type { Reply, Request } from "../protocol/protocol.ts";
import { protocolOf } from "../protocol/store-protocol.ts";
import { Call, type Caller } from "./call.ts";
import { RETRY_BACKOFF, type ValidatedClientOptions } from "./client-options.ts";
import { LeaderTracker } from "./leader-tracker.ts";
import { type ReplyHandler, RequestSender } from "./request-sender.ts";
import type { StoreTracker } from "./store-tracker.ts";

/** An operation that is retried until it has a result. */
export interface Task<R> {
  /** The longest time for one attempt, in ms, even on a node that is alive. */
  readonly maxAttemptMs?: number;
  /** The trace in which the node continues the task. */
  readonly traceHeaders?: TraceHeaders | undefined;
  /** Builds the request for the next attempt. The node should reply within `timeoutMs`. */
  request(timeoutMs: number): Request;
  /** Handles a reply. Returns the result, or undefined to retry. */
  onReply(reply: Reply): R | undefined;
  /** Handles an attempt that got no reply. Returns the result, or undefined to retry. */
  onError(error: Error): R | undefined;
}

/** When to stop retrying a task. */
export interface Deadline {
  readonly atMs: number;
  readonly signal: AbortSignal | undefined;
}

/** The deadline of a caller's read or write. */
export interface CallDeadline extends Deadline {
  readonly startedMs: number;
}

/** The reason why a task was abandoned without a result. */
export class Abandoned {
  readonly reason: "timeout" | "aborted" | "stopped";
  /** The failure of the last attempt, if there was an attempt. */
  readonly cause: Reply | Error | undefined;

  constructor(reason: Abandoned["reason"], cause: Reply | Error | undefined) {
    this.reason = reason;
    this.cause = cause;
  }
}

/** Runs tasks: sends each attempt to the presumed leader, and retries with backoff. */
export class Attempts {
  readonly #options: ValidatedClientOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #leader: LeaderTracker;
  readonly #sender: RequestSender;
  readonly #stopping: AbortSignal;

  constructor(
    options: ValidatedClientOptions,
    dependencies: { transport: Transport; clock: Clock; random: Random },
    store: StoreTracker,
    stopping: AbortSignal,
  ) {
    this.#options = options;
    this.#clock = dependencies.clock;
    this.#random = dependencies.random;
    this.#leader = new LeaderTracker(options.nodes);
    this.#sender = new RequestSender(dependencies, protocolOf(options.store), store);
    this.#stopping = stopping;
  }

  /** The node for the next attempt. */
  get target(): NodeId {
    return this.#leader.target;
  }

  now(): number {
    return this.#clock.now();
  }

  /** Maximum consecutive redirects that are followed without a delay. */
  get maxRedirects(): number {
    return this.#options.nodes().length;
  }

  /** Returns the reason to stop retrying, or undefined to continue. */
  checkDeadline(deadline: Deadline, cause?: Reply | Error): Abandoned | undefined {
    if (this.#stopping.aborted || isStopped(cause)) return new Abandoned("stopped", cause);
    if (deadline.signal?.aborted) return new Abandoned("aborted", cause);
    return this.#clock.now() >= deadline.atMs ? new Abandoned("timeout", cause) : undefined;
  }

  /** Starts a task and reports its result to `caller`. */
  start<R extends object>(task: Task<R>, deadline: Deadline, caller: Caller<R>): void {
    new Call(this, task, deadline, caller).next();
  }

  /** Same as `start`, but returns a promise. Rejects if the task throws. */
  run<R extends object>(task: Task<R>, deadline: Deadline): Promise<R | Abandoned> {
    return new Promise((ended, failed) => this.start(task, deadline, { ended, failed }));
  }

  /** Waits for `ms` or until `until` settles, but not past the deadline. */
  wait(ms: number, { atMs, signal }: Deadline, until?: Promise<unknown>): Promise<void> {
    const leftMs = Math.max(0, atMs - this.#clock.now());
    return pause(this.#clock, Math.min(ms, leftMs), [signal, this.#stopping], until);
  }

  /**
   * Makes one attempt.
   *
   * @param slowestMs The longest time after which a node has replied without a result. The next
   * node may wait twice as long for the rest of its cluster.
   */
  send(
    node: NodeId,
    task: Task<unknown>,
    { atMs }: Deadline,
    slowestMs: number,
    handler: ReplyHandler,
  ): void {
    const { attemptTimeoutMs } = this.#options;
    const maxMs = Math.max(1, Math.min(task.maxAttemptMs ?? Infinity, atMs - this.#clock.now()));
    const silenceMs = Math.min(attemptTimeoutMs, maxMs);
    // Multiples of one value keep the retries of a batch together.
    const factor = Math.max(1, 2 * Math.round(slowestMs / attemptTimeoutMs));
    // The wire format needs a positive integer.
    const request = task.request(Math.ceil(Math.min(factor * attemptTimeoutMs, maxMs)));
    this.#sender.send(node, request, { silenceMs, maxMs }, handler, task.traceHeaders);
  }

  /** Picks the next node after a failed attempt. Returns whether to retry without a delay. */
  retarget(node: NodeId, last: Reply | Error): boolean {
    if (last instanceof Error || last.kind === "unknown") return this.#leader.rotate(node);
    if (last.kind === "unreadable") return this.#leader.redirect(node, last.leader);
    if (last.kind !== "rejected") return false;
    switch (last.reason) {
      case "not-leader":
      case "stopped":
        return this.#leader.redirect(node, last.leader);
      case "overloaded":
      case "superseded":
      case "too-large":
      case "session-expired":
      case "no-quorum":
      case "wrong-cluster":
        return false;
    }
  }

  /** Creates the backoff for one call's retries. */
  backoff(): Backoff {
    return new Backoff(RETRY_BACKOFF, this.#random);
  }
}

/** Whether the client's own transport was stopped, so that no retry can succeed. */
function isStopped(cause: Reply | Error | undefined): boolean {
  return cause instanceof TransportError && cause.code === "stopped";
}
