import { AsyncResource } from "node:async_hooks";
import { inScopeOf } from "@quorate/runtime/tracing/internal";
import type { Dispatcher } from "undici";
import { type AttemptOperation, endAttempt } from "../attempt-operation.ts";
import type { Outcome } from "../outcome.ts";
import type { AttemptHandler } from "./attempt-handler.ts";
import type { Balancing } from "./balanced-request.ts";
import { allowReplacing, withTraceHeaders } from "./trace-headers.ts";

/** The `balancer:attempt` of an HTTP request. */
export class AttemptTrace {
  /** The async context inside the operation. */
  readonly scope: AsyncResource;
  readonly #operation: AttemptOperation;
  #hasEnded = false;
  #stopReplacing: (() => void) | undefined;

  constructor(operation: AttemptOperation) {
    this.#operation = operation;
    this.scope = inScopeOf(operation, () => new AsyncResource("QuorateBalancedAttempt"));
  }

  /** Calls `send` inside the operation, with the operation's trace headers if it has any. */
  send(
    send: Balancing["send"],
    request: Dispatcher.DispatchOptions,
    attempt: AttemptHandler,
  ): boolean {
    const own = this.#operation.headers ?? {};
    const [marker] = Object.values(own);
    let traced = request;
    if (marker !== undefined) {
      traced = { ...request, headers: withTraceHeaders(request.headers, own) };
      this.#stopReplacing = allowReplacing(marker);
    }
    return this.scope.runInAsyncScope(send, undefined, traced, attempt);
  }

  /** Only the first call has an effect. */
  end(outcome: Outcome): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#stopReplacing?.();
    endAttempt(this.#operation, outcome);
  }
}
