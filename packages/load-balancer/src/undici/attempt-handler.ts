import type { AsyncResource } from "node:async_hooks";
import type { Duplex } from "node:stream";
import { errors } from "undici";
import { CANCELLED, type Outcome, SUCCESS } from "../outcome.ts";
import type { Pick } from "../pick.ts";
import { synchronous } from "../synchronous.ts";
import type { BalancedRequest } from "./balanced-request.ts";
import { bodyErrorOutcome } from "./error-outcome.ts";
import type { RawHandler, RawHeaders } from "./raw-handler.ts";

/** Responses with these statuses have no body, whatever their Content-Length (RFC 9110 §8.6). */
const WITHOUT_BODY: ReadonlySet<number> = new Set([204, 304]);

const UPGRADED: Outcome = { kind: "success", upgraded: true };
const NO_HEADERS: RawHeaders = [];

/**
 * - `waiting`: the response headers have not arrived.
 * - `delivering`: the response is being passed to the caller.
 * - `discarding`: the response is being dropped, because another attempt replaces it.
 * - `finished`: further callbacks are ignored.
 */
type Stage = "waiting" | "delivering" | "discarding" | "finished";

/** The undici handler for one attempt. Reports its timing and outcome to the balancer. */
export class AttemptHandler implements RawHandler {
  readonly pick: Pick;
  readonly isHedge: boolean;
  /** True once any part of the request may have been written to a connection. */
  sent = false;
  readonly #request: BalancedRequest;
  readonly #caller: RawHandler;
  /** Only the first attempt reports upload progress and 1xx responses, so they are not repeated. */
  readonly #isFirst: boolean;
  #stage: Stage = "waiting";
  #outcome: Outcome = SUCCESS;
  #abort: ((reason?: Error) => void) | undefined;
  #discardedBytes = 0;
  #status = 0;
  #headers = NO_HEADERS;

  constructor(
    request: BalancedRequest,
    caller: RawHandler,
    pick: Pick,
    number: number,
    isHedge: boolean,
  ) {
    this.#request = request;
    this.#caller = caller;
    this.pick = pick;
    this.#isFirst = number === 1;
    this.isHedge = isHedge;
  }

  /** The caller's async context. */
  get scope(): AsyncResource {
    return this.#request.scope;
  }

  /** Abandons the attempt if it has no response yet. The caller is not notified. */
  cancel(): void {
    if (this.#stage !== "waiting") return;
    this.#stage = "finished";
    this.pick.done(CANCELLED);
    this.#abort?.(new errors.RequestAbortedError());
  }

  /** Aborts the response that is being delivered. The caller receives `reason` as the error. */
  abortDelivery(reason: Error): void {
    this.pick.done(CANCELLED);
    this.#abort?.(reason);
  }

  onConnect(abort: (reason?: Error) => void): void {
    if (this.#stage === "finished") {
      abort(new errors.RequestAbortedError());
      return;
    }
    this.sent = true;
    this.#abort = abort;
  }

  onHeaders(
    status: number,
    headers: RawHeaders,
    resume: () => void,
    statusText: string,
  ): boolean | void {
    if (this.#stage !== "waiting") return true;
    if (status < 200) {
      if (this.#isFirst) this.#caller.onHeaders(status, headers, resume, statusText);
      return true;
    }
    return this.scope.runInAsyncScope(() => {
      if (!this.#shouldDeliver(status)) return true;
      this.#startDelivery(status, headers);
      this.#caller.onResponseStarted?.();
      return this.#caller.onHeaders(status, headers, resume, statusText);
    });
  }

  onData(chunk: Buffer): boolean | void {
    if (this.#stage === "delivering") return this.#caller.onData(chunk);
    this.#discardedBytes += chunk.length;
    if (this.#discardedBytes > this.#request.settings.maxDiscardedBytes) {
      this.#abort?.(new errors.RequestAbortedError());
    }
    return true;
  }

  onComplete(trailers: RawHeaders | null): void {
    if (this.#stage !== "delivering") return;
    this.#stage = "finished";
    this.pick.done(this.#outcome);
    this.#caller.onComplete(trailers);
  }

  onError(error: Error): void {
    // undici 7 expects the body that Content-Length announces, and fails when none arrives.
    if (
      WITHOUT_BODY.has(this.#status) &&
      error instanceof errors.ResponseContentLengthMismatchError
    ) {
      this.onComplete([]);
      return;
    }
    const stage = this.#stage;
    this.#stage = "finished";
    if (stage === "waiting") {
      this.#request.attemptFailed(this, error);
    } else if (stage === "delivering") {
      const hasFailed = this.#outcome.kind === "failure";
      this.pick.done(hasFailed ? this.#outcome : bodyErrorOutcome(error, this.#headers));
      this.scope.runInAsyncScope(() => this.#caller.onError(error));
    }
  }

  /** Passes the socket to the caller. The request counts as in flight until the socket closes. */
  onUpgrade(status: number, headers: RawHeaders | null, socket: Duplex): void {
    if (this.#stage !== "waiting") {
      socket.destroy();
      return;
    }
    this.scope.runInAsyncScope(() => {
      this.#startDelivery(status, NO_HEADERS);
      this.#stage = "finished";
      this.pick.firstByte?.();
      socket.once("close", () => this.pick.done(UPGRADED));
      this.#caller.onUpgrade?.(status, headers, socket);
    });
  }

  onBodySent(chunk: unknown, total?: number): void {
    if (this.#isFirst) this.#caller.onBodySent?.(chunk, total);
  }

  onRequestSent(): void {
    if (this.#isFirst) this.#caller.onRequestSent?.();
  }

  /** Classifies a response. Returns false if another attempt replaces it or `isFailure` threw. */
  #shouldDeliver(status: number): boolean {
    this.pick.firstByte?.();
    try {
      if (!synchronous("isFailure", this.#request.settings.isFailure(status))) return true;
    } catch (cause) {
      const error = cause instanceof Error ? cause : new Error("isFailure threw", { cause });
      this.#request.abort(error);
      return false;
    }
    this.#outcome = { kind: "failure", reason: "status", status };
    if (!this.#request.replaceAttempt(this)) return true;
    this.#stage = "discarding";
    this.pick.done(this.#outcome);
    return false;
  }

  #startDelivery(status: number, headers: RawHeaders): void {
    this.#stage = "delivering";
    this.#status = status;
    this.#headers = headers;
    this.#request.attemptWon(this, status, headers);
    this.#caller.onEndpoint?.(this.pick.endpoint);
  }
}
