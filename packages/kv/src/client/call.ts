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
  #backoff: Backoff | undefined;

  constructor(attempts: Attempts, task: Task<R>, deadline: Deadline, caller: Caller<R>) {
    this.#attempts = attempts;
    this.#task = task;
    this.#deadline = deadline;
    this.#caller = caller;
  }

  /** Makes the next attempt. `last` is the failure of the previous one. */
  next(last?: Reply | Error): void {
    const end = this.#attempts.checkDeadline(this.#deadline, last);
    if (end) return this.#caller.ended(end);
    const { signal } = this.#deadline;
    this.#node = this.#attempts.target;
    const handler = signal ? this.#abortable(signal) : this;
    this.#attempts.send(this.#node, this.#task, this.#deadline, handler);
  }

  settle(last: Reply | Error): void {
    try {
      const result = last instanceof Error ? this.#task.onError(last) : this.#task.onReply(last);
      if (result === undefined) this.#retry(last);
      else this.#caller.ended(result);
    } catch (error) {
      this.#caller.failed(error);
    }
  }

  #retry(last: Reply | Error): void {
    // The first request of a batch is never deferred, so this cannot loop forever.
    if (!(last instanceof Error) && last.kind === "deferred") return this.next(last);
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
    return { settle };
  }
}
