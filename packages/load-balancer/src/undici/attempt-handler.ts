import type { AsyncResource } from "node:async_hooks";
import type { Duplex } from "node:stream";
import type { Timer } from "@quorate/runtime";
import { errors } from "undici";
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
import {
  headerValue,
  type ParsedHeaders,
  type RawHandler,
  type RawHeaders,
} from "./raw-handler.ts";

/** Responses with these statuses have no body, whatever their Content-Length (RFC 9110 §8.6). */
const WITHOUT_BODY: ReadonlySet<number> = new Set([204, 304]);

/** The errors into which undici's `responseError` and `retry` interceptors turn a response. */
const RESPONSE_ERRORS: ReadonlySet<unknown> = new Set(["UND_ERR_RESPONSE", "UND_ERR_REQ_RETRY"]);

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
  /** Undefined without subscribers. */
  readonly trace: AttemptTrace | undefined;
  /** True once any part of the request may have been written to a connection. */
  sent = false;
  /** Runs for `attemptTimeoutMs`, while the attempt is waiting. */
  timer: Timer | undefined;
  readonly #request: BalancedRequest;
  readonly #caller: RawHandler;
  /** Only the first attempt reports upload progress and 1xx responses, so they are not repeated. */
  readonly #isFirst: boolean;
  readonly #number: number;
  #stage: Stage = "waiting";
  /** The outcome according to the response's status. A body that ends early may override it. */
  #outcome: Outcome = SUCCESS;
  #abort: ((reason?: Error) => void) | undefined;
  #discardedBytes = 0;
  #status = 0;
  #headers = NO_HEADERS;
  /** Whether the caller has paused the response. */
  #isPaused = false;
  #hasTimedOut = false;
  /** undici reports an exception of the caller's handler like an error of the connection. */
  #hasHandlerThrown = false;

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
    this.#abort?.(new errors.RequestAbortedError());
  }

  /** Fails the attempt, which has no response yet, with `error`. */
  timeOut(error: Error): void {
    this.#hasTimedOut = true;
    this.onError(error);
    this.#abort?.(error);
  }

  /** Aborts the response that is being delivered. The caller receives `reason` as the error. */
  abortDelivery(reason: Error): void {
    const outcome = this.#owesBytes() ? abortOutcome(reason, this.#number) : CANCELLED;
    this.#endEarly(outcome);
    this.#abort?.(reason);
  }

  onConnect(abort: (reason?: Error) => void): void {
    if (this.#stage === "finished") {
      const error = new errors.RequestAbortedError();
      // Both fail the attempt, but `abort` also destroys the stream, which a retry may be sending.
      if (this.#hasTimedOut && this.#request.body?.stream) throw error;
      abort(error);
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
    parsed?: ParsedHeaders,
  ): boolean | void {
    if (this.#stage !== "waiting") return true;
    if (status < 100)
      throw new errors.SocketError(`the endpoint responded with the status ${status}`);
    try {
      if (status < 200) {
        if (this.#isFirst) this.#caller.onHeaders(status, headers, resume, statusText, parsed);
        return true;
      }
      return this.#request.scope.runInAsyncScope(() => {
        if (!this.#shouldDeliver(status)) return true;
        this.#startDelivery(status, headers);
        this.#caller.onResponseStarted?.();
        if (this.#stage === "finished") return true; // The caller has aborted.
        const unpause = (): void => {
          this.#isPaused = false;
          resume();
        };
        this.#isPaused =
          this.#caller.onHeaders(status, headers, unpause, statusText, parsed) === false;
        return !this.#isPaused;
      });
    } catch (error) {
      return this.#rethrow(error);
    }
  }

  onData(chunk: Buffer): boolean {
    if (this.#stage === "delivering") {
      try {
        this.#isPaused = this.#caller.onData(chunk) === false;
      } catch (error) {
        this.#rethrow(error);
      }
      return !this.#isPaused;
    }
    this.#discardedBytes += chunk.length;
    if (this.#discardedBytes > this.#request.settings.maxDiscardedBytes) {
      this.#abort?.(new errors.RequestAbortedError());
    }
    return true;
  }

  onComplete(trailers: RawHeaders | null, parsed?: ParsedHeaders): void {
    if (this.#stage !== "delivering") return;
    this.#enter("finished");
    this.#done(this.#outcome);
    try {
      this.#caller.onComplete(trailers, parsed);
    } catch (error) {
      // undici's retry handler throws here, and starts its retry from `onError`.
      this.#failCaller(error as Error);
    }
  }

  onError(error: Error): void {
    const { code, statusCode } = Object(error) as { code?: unknown; statusCode?: unknown };
    if (this.#stage === "waiting" && RESPONSE_ERRORS.has(code) && typeof statusCode === "number") {
      this.#request.scope.runInAsyncScope(() => this.#onErrorResponse(statusCode, error));
      return;
    }
    // undici 7 expects the body that Content-Length announces, and fails when none arrives.
    if (WITHOUT_BODY.has(this.#status) && code === "UND_ERR_RES_CONTENT_LENGTH_MISMATCH") {
      this.onComplete([]);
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
      this.#failCaller(error);
    }
  }

  /** Passes the socket to the caller. The request counts as in flight until the socket closes. */
  onUpgrade(
    status: number,
    headers: RawHeaders | null,
    socket: Duplex,
    parsed?: ParsedHeaders,
  ): void {
    if (this.#stage !== "waiting") {
      socket.destroy();
      return;
    }
    this.#request.scope.runInAsyncScope(() => {
      this.#startDelivery(status, NO_HEADERS);
      this.pick.firstByte?.();
      this.trace?.end(UPGRADED); // The connection can outlive any trace.
      socket.once("close", () => this.pick.done(UPGRADED));
      try {
        this.#caller.onUpgrade?.(status, headers, socket, parsed);
      } catch (error) {
        socket.on("error", () => {}).destroy(error as Error);
        this.#hasHandlerThrown = true;
        this.onError(error as Error);
      }
      this.#enter("finished");
    });
  }

  onBodySent(chunk: unknown, total?: number): void {
    try {
      if (this.#isFirst) this.#caller.onBodySent?.(chunk, total);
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
    this.#startDelivery(status, NO_HEADERS);
    this.#enter("finished");
    this.#done(this.#outcome);
    this.#caller.onError(error);
  }

  #failCaller(error: Error): void {
    this.#request.scope.runInAsyncScope(() => this.#caller.onError(error));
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
    return (
      !this.#isPaused &&
      !this.#isAwaitingUpload() &&
      headerValue(this.#headers, "content-length") !== undefined
    );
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

  #startDelivery(status: number, headers: RawHeaders): void {
    this.#enter("delivering");
    this.#status = status;
    this.#headers = headers;
    this.#request.attemptWon(this);
    this.#caller.onEndpoint?.(this.pick.endpoint);
  }
}
