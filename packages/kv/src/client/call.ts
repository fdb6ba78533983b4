import type { Backoff } from "@quorate/runtime";
import { type NodeId, TransportError } from "@quorate/transport";
import type { Reply } from "../protocol/protocol.ts";
import type { Attempts, Deadline, Abandoned, Task } from "./attempts.ts";
import type { ReplyHandler } from "./request-sender.ts";

/** Receives the outcome of a call. */
export interface Caller<R> {
  ended(result: R | Abandoned): void;
  /** Called with an error that the task threw. */
  failed(error: unknown): void;
}

/** The retry loop of one task. It runs until there is a result or the deadline passes. */
export class Call<R extends object> implements ReplyHandler {
  readonly #attempts: Attempts;
  readonly #task: Task<R>;
  readonly #deadline: Deadline;
  readonly #caller: Caller<R>;
  #node: NodeId = "";
  #redirects = 0;
  #sentAtMs = 0;
  /** The longest time that a node took to reply without a result. It extends later attempts. */
  #slowestMs = 0;
  #hasEnded = false;
  #backoff: Backoff | undefined;

  constructor(attempts: Attempts, task: Task<R>, deadline: Deadline, caller: Caller<R>) {
    this.#attempts = attempts;
    this.#task = task;
    this.#deadline = deadline;
    this.#caller = caller;
  }

  /** Makes the next attempt. `last` is the failure of the previous one. */
  next(last?: Reply | Error): void {
    if (this.#hasEnded) return;
    const end = this.#attempts.checkDeadline(this.#deadline, last);
    if (end) return this.#end(end);
    const { signal } = this.#deadline;
    this.#node = this.#attempts.target;
    const handler = signal ? this.#abortable(signal) : this;
    this.#sentAtMs = this.#attempts.now();
    this.#attempts.send(this.#node, this.#task, this.#deadline, this.#slowestMs, handler);
  }

  settle(last: Reply | Error): void {
    this.#handle(last, true);
  }

  /**
   * Called with the reply to an attempt that has timed out. A result is valid whichever attempt it
   * is from. A failure is ignored, because a later attempt may still succeed.
   */
  late(reply: Reply): void {
    if (reply.kind === "value" || reply.kind === "committed") this.#handle(reply, false);
  }

  #handle(last: Reply | Error, isCurrent: boolean): void {
    if (this.#hasEnded) return;
    try {
      const result = last instanceof Error ? this.#task.onError(last) : this.#task.onReply(last);
      if (result !== undefined) this.#end(result);
      else if (isCurrent) this.#retry(last);
    } catch (error) {
      this.#hasEnded = true;
      this.#caller.failed(error);
    }
  }

  #end(result: R | Abandoned): void {
    this.#hasEnded = true;
    this.#caller.ended(result);
  }

  #retry(last: Reply | Error): void {
    // `deferred` means that the reply did not fit in the batch's response. That never happens to
    // the first request of a batch, so retrying immediately cannot loop forever.
    if (!(last instanceof Error) && last.kind === "deferred") return this.next(last);
    if (!(last instanceof Error)) {
      this.#slowestMs = Math.max(this.#slowestMs, this.#attempts.now() - this.#sentAtMs);
    }
    // Two nodes may each name the other as leader, so immediate redirects are limited.
    const isImmediate = this.#attempts.retarget(this.#node, last);
    if (isImmediate && this.#redirects++ < this.#attempts.maxRedirects) return this.next(last);
    this.#redirects = 0;
    this.#backoff ??= this.#attempts.backoff();
    void this.#attempts.wait(this.#backoff.next(), this.#deadline).then(() => this.next(last));
  }

  /** Returns a handler that stops waiting for the reply when `signal` aborts. */
  #abortable(signal: AbortSignal): ReplyHandler {
    let isSettled = false;
    const settle = (last: Reply | Error): void => {
      if (isSettled) return;
      isSettled = true;
      signal.removeEventListener("abort", abort);
      this.settle(last);
    };
    const abort = (): void => settle(new TransportError("connection-lost", "the call was aborted"));
    signal.addEventListener("abort", abort);
    return { settle, late: (reply) => this.late(reply) };
  }
}
