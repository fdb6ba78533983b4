import type { AsyncResource } from "node:async_hooks";
import type { Duplex } from "node:stream";
import type { Timer } from "@quorate/runtime";
import { type Dispatcher, errors } from "undici";
import { startAttempt } from "../attempt-operation.ts";
import {
  abortOutcome,
  EXCUSED,
  isTimeout,
  responseOutcome,
  transportOutcome,
} from "../evidence.ts";
import { CANCELLED, type Outcome, SUCCESS } from "../outcome.ts";
import type { Pick } from "../pick.ts";
import { synchronous } from "../synchronous.ts";
import { AttemptTrace } from "./attempt-trace.ts";
import type { BalancedRequest } from "./balanced-request.ts";
import type { CallerHandler } from "./caller-handler.ts";

/**
 * The body of a response that is discarded for a retry is read, so that its connection can be
 * reused. Beyond this size, the connection is closed instead.
 */
const MAX_DISCARDED_BYTES = 65_536;

type Controller = Dispatcher.DispatchController;
type Headers = Dispatcher.ResponseData["headers"];

/** The errors into which undici's `responseError` and `retry` interceptors turn a response. */
const RESPONSE_ERRORS: ReadonlySet<unknown> = new Set(["UND_ERR_RESPONSE", "UND_ERR_REQ_RETRY"]);

const UPGRADED: Outcome = { kind: "success", upgraded: true };

/**
 * - `waiting`: the response headers have not arrived.
 * - `delivering`: the response is being passed to the caller.
 * - `discarding`: the response is being dropped, because another attempt replaces it.
 * - `finished`: further callbacks are ignored.
 */
type Stage = "waiting" | "delivering" | "discarding" | "finished";

/** The undici handler for one attempt. Reports its timing and outcome to the balancer. */
export class AttemptHandler implements Dispatcher.DispatchHandler {
  readonly pick: Pick;
  readonly isHedge: boolean;
  /** Undefined without subscribers. */
  readonly trace: AttemptTrace | undefined;
  /** True once any part of the request may have been written to a connection. */
  sent = false;
  /** Runs for `attemptTimeoutMs`, while the attempt is waiting. */
  timer: Timer | undefined;
  readonly #request: BalancedRequest;
  readonly #caller: CallerHandler;
  /** Only the first attempt reports upload progress and 1xx responses, so they are not repeated. */
  readonly #isFirst: boolean;
  readonly #number: number;
  #stage: Stage = "waiting";
  /** The outcome according to the response's status. A body that ends early may override it. */
  #outcome: Outcome = SUCCESS;
  /** Undefined until the attempt has a connection. */
  #controller: Controller | undefined;
  #discardedBytes = 0;
  #hasContentLength = false;
  #hasTimedOut = false;
  /** undici reports an exception of the caller's handler like an error of the connection. */
  #hasHandlerThrown = false;

  constructor(
    request: BalancedRequest,
    caller: CallerHandler,
    pick: Pick,
    number: number,
    isHedge: boolean,
  ) {
    this.#request = request;
    this.#caller = caller;
    this.pick = pick;
    this.#isFirst = number === 1;
    this.#number = number;
    this.isHedge = isHedge;
    const operation = startAttempt(pick.endpoint, number, isHedge);
    this.trace = operation && new AttemptTrace(operation);
  }

  /** The async context in which to send the attempt: the caller's, or its operation inside that. */
  get scope(): AsyncResource {
    return this.trace?.scope ?? this.#request.scope;
  }

  /**
   * Abandons the attempt if it has no response yet. The caller is not notified.
   *
   * @param reason The request's error, which may be the caller's deadline.
   */
  cancel(reason: Error | undefined): void {
    if (this.#stage !== "waiting") return;
    this.#enter("finished");
    this.#done(this.#isAwaitingUpload() ? EXCUSED : abortOutcome(reason, this.#number));
    this.#controller?.abort(new errors.RequestAbortedError());
  }

  /** Fails the attempt, which has no response yet, with `error`. */
  timeOut(error: Error): void {
    this.#hasTimedOut = true;
    this.fail(error);
    this.#controller?.abort(error);
  }

  /** Aborts the response that is being delivered. The caller receives `reason` as the error. */
  abortDelivery(reason: Error): void {
    const outcome = this.#owesBytes() ? abortOutcome(reason, this.#number) : CANCELLED;
    this.#endEarly(outcome);
    this.#controller?.abort(reason);
  }

  onRequestStart(controller: Controller): void {
    if (this.#stage === "finished") {
      const error = new errors.RequestAbortedError();
      // Both fail the attempt, but `abort` also destroys the stream, which a retry may be sending.
      if (this.#hasTimedOut && this.#request.body?.stream) throw error;
      controller.abort(error);
      return;
    }
    this.sent = true;
    this.#controller = controller;
  }

  onResponseStart(
    controller: Controller,
    status: number,
    headers: Headers,
    statusText?: string,
  ): void {
    if (this.#stage !== "waiting") return;
    if (status < 100)
      throw new errors.SocketError(`the endpoint responded with the status ${status}`);
    try {
      if (status < 200) {
        if (this.#isFirst) this.#forwardHead(controller, status, headers, statusText);
        return;
      }
      this.#request.scope.runInAsyncScope(() => {
        if (!this.#shouldDeliver(status)) return;
        this.#hasContentLength = headers["content-length"] !== undefined;
        this.#startDelivery();
        this.#request.controller.attach(controller);
        this.#caller.onResponseStarted?.();
        if (this.#stage === "finished") return; // The caller has aborted.
        this.#forwardHead(controller, status, headers, statusText);
      });
    } catch (error) {
      this.#rethrow(error);
    }
  }

  onResponseData(_controller: Controller, chunk: Buffer): void {
    if (this.#stage === "delivering") {
      try {
        this.#caller.onResponseData?.(this.#request.controller, chunk);
      } catch (error) {
        this.#rethrow(error);
      }
      return;
    }
    this.#discardedBytes += chunk.length;
    if (this.#discardedBytes > MAX_DISCARDED_BYTES) {
      this.#controller?.abort(new errors.RequestAbortedError());
    }
  }

  onResponseEnd(controller: Controller, trailers: Headers): void {
    if (this.#stage !== "delivering") return;
    this.#enter("finished");
    this.#done(this.#outcome);
    try {
      this.#request.controller.rawTrailers = controller?.rawTrailers ?? null;
      this.#caller.onResponseEnd?.(this.#request.controller, trailers);
    } catch (error) {
      // undici's retry handler throws here, and starts its retry from `onResponseError`.
      this.#request.failCaller(error as Error);
    }
  }

  onResponseError(_controller: Controller, error: Error): void {
    this.fail(error);
  }

  /** Ends the attempt with an error, which may also arise before it reaches undici. */
  fail(error: Error): void {
    const { code, statusCode } = Object(error) as { code?: unknown; statusCode?: unknown };
    if (this.#stage === "waiting" && RESPONSE_ERRORS.has(code) && typeof statusCode === "number") {
      this.#request.scope.runInAsyncScope(() => this.#onErrorResponse(statusCode, error));
      return;
    }
    const stage = this.#stage;
    this.#enter("finished");
    const byCaller = this.#hasHandlerThrown || this.#request.isCallersOwn(error);
    if (stage === "waiting") {
      const isExcused = byCaller || (isTimeout(error) && this.#isAwaitingUpload());
      this.#done(isExcused ? EXCUSED : transportOutcome(error, this.sent));
      this.#request.attemptFailed(this, error, byCaller);
    } else if (stage === "delivering") {
      const isIdle = code === "UND_ERR_BODY_TIMEOUT" && !this.#owesBytes();
      this.#endEarly(byCaller || isIdle ? CANCELLED : transportOutcome(error, true));
      this.#request.failCaller(error);
    }
  }

  /** Passes the socket to the caller. The request counts as in flight until the socket closes. */
  onRequestUpgrade(controller: Controller, status: number, headers: Headers, socket: Duplex): void {
    if (this.#stage !== "waiting") {
      socket.destroy();
      return;
    }
    this.#request.scope.runInAsyncScope(() => {
      this.#startDelivery();
      this.pick.firstByte?.();
      this.trace?.end(UPGRADED); // The connection can outlive any trace.
      socket.once("close", () => this.pick.done(UPGRADED));
      try {
        this.#request.controller.rawHeaders = controller?.rawHeaders ?? null;
        this.#caller.onRequestUpgrade?.(this.#request.controller, status, headers, socket);
      } catch (error) {
        socket.on("error", () => {}).destroy(error as Error);
        this.#hasHandlerThrown = true;
        this.fail(error as Error);
      }
      this.#enter("finished");
    });
  }

  onBodySent(chunk: Buffer): void {
    try {
      if (this.#isFirst) this.#caller.onBodySent?.(chunk);
    } catch (error) {
      this.#rethrow(error);
    }
  }

  onRequestSent(): void {
    try {
      if (this.#isFirst) this.#caller.onRequestSent?.();
    } catch (error) {
      this.#rethrow(error);
    }
  }

  /** Judges a response by its status, although an interceptor has turned it into an error. */
  #onErrorResponse(status: number, error: Error): void {
    if (!this.#shouldDeliver(status)) return;
    this.#startDelivery();
    this.#enter("finished");
    this.#done(this.#outcome);
    this.#request.failCaller(error);
  }

  #forwardHead(source: Controller, status: number, headers: Headers, statusText?: string): void {
    const { controller } = this.#request;
    // An interceptor that creates a response may pass no controller.
    controller.rawHeaders = source?.rawHeaders ?? null;
    this.#caller.onResponseStart?.(controller, status, headers, statusText);
  }

  #done(outcome: Outcome): void {
    this.trace?.end(outcome);
    this.pick.done(outcome);
  }

  #rethrow(error: unknown): never {
    this.#hasHandlerThrown = true;
    throw error;
  }

  #enter(stage: Exclude<Stage, "waiting">): void {
    this.#stage = stage;
    this.timer?.cancel();
  }

  /** A caller's slow upload, such as that of a proxy's client, must not eject an endpoint. */
  #isAwaitingUpload(): boolean {
    return this.sent && this.#request.body?.isAwaitingCaller === true;
  }

  /**
   * Whether the caller is waiting for bytes that the endpoint has announced. A response without
   * Content-Length, such as an event stream, can be idle while the endpoint is healthy.
   */
  #owesBytes(): boolean {
    return this.#hasContentLength && !this.#request.controller.paused && !this.#isAwaitingUpload();
  }

  /** Reports an incomplete response. A failure or a rejection stays one if its body is not read. */
  #endEarly(outcome: Outcome): void {
    const isRejection = outcome === CANCELLED && this.#outcome !== SUCCESS;
    this.#done(isRejection || this.#outcome.kind === "failure" ? this.#outcome : outcome);
  }

  /** Classifies a response. Returns false if another attempt replaces it or `isFailure` threw. */
  #shouldDeliver(status: number): boolean {
    this.pick.firstByte?.();
    this.#outcome = responseOutcome(status);
    try {
      if (!synchronous("isFailure", this.#request.settings.isFailure(status))) return true;
    } catch (cause) {
      const error = cause instanceof Error ? cause : new Error("isFailure threw", { cause });
      this.#request.abort(error);
      return false;
    }
    this.#outcome = { kind: "failure", reason: "status", status };
    if (!this.#request.replaceAttempt(this)) return true;
    this.#enter("discarding");
    this.#done(this.#outcome);
    return false;
  }

  #startDelivery(): void {
    this.#enter("delivering");
    this.#request.attemptWon(this);
    this.#caller.onEndpoint?.(this.pick.endpoint);
  }
}
