import { AsyncResource } from "node:async_hooks";
import type { Clock, Timer } from "@quorate/runtime";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import type { Dispatcher } from "undici";
import { attemptTimeoutError, isCallerError } from "../evidence.ts";
import type { LoadBalancer } from "../load-balancer.ts";
import { LoadBalancerError } from "../load-balancer-error.ts";
import { CANCELLED } from "../outcome.ts";
import type { Pick, PickContext } from "../pick.ts";
import { synchronous } from "../synchronous.ts";
import { addressError } from "./address-error.ts";
import { AttemptHandler } from "./attempt-handler.ts";
import { CallerController } from "./caller-controller.ts";
import type { CallerHandler } from "./caller-handler.ts";
import { withCredentials } from "./endpoint-credentials.ts";
import type { BalanceSettings } from "./options.ts";
import { isReusable, StreamedBody } from "./streamed-body.ts";

/** Work that a dispatcher waits for when it is closed, and aborts when it is destroyed. */
export interface PendingWork {
  /** Never rejects. */
  readonly finished: Promise<void>;
  readonly abort: (error: Error) => void;
}

/** State and functions that all requests of one dispatcher share. */
export interface Balancing {
  readonly balancer: LoadBalancer;
  readonly settings: BalanceSettings;
  readonly clock: Clock;
  /** Sends an attempt to its endpoint. Returns the result of `Dispatcher.dispatch`. */
  readonly send: (request: Dispatcher.DispatchOptions, attempt: AttemptHandler) => boolean;
  /** Sends a request to the host in its URL, without the balancer. */
  readonly sendExternal: (request: Dispatcher.DispatchOptions, handler: CallerHandler) => boolean;
  /** Called when a request first waits outside any pool: for a retry, or in the pending queue. */
  readonly track?: (request: PendingWork) => void;
  /** Whether the dispatcher was destroyed, which fails its requests with any error. */
  readonly isDestroyed?: () => boolean;
}

/**
 * Runs the attempts of one request, and gives the caller exactly one response or error. A request
 * whose first attempt succeeds creates no promise, and no timer unless it is hedged or has an
 * attempt timeout.
 *
 * A request is retried only if nothing was sent, or if it is idempotent and its body can be sent
 * again. The balancer also limits the number of failovers, retries and hedges.
 */
export class BalancedRequest {
  /**
   * The caller's async context. undici runs callbacks in the context of the request that opened the
   * connection, so an attempt that started from one would otherwise join that request's trace.
   */
  readonly scope: AsyncResource = new AsyncResource("QuorateBalancedRequest");
  readonly controller: CallerController = new CallerController(this);
  readonly settings: BalanceSettings;
  /** Undefined if the body is absent, a string or a buffer. */
  readonly body: StreamedBody | undefined;
  readonly #balancing: Balancing;
  readonly #options: Dispatcher.DispatchOptions;
  readonly #handler: CallerHandler;
  readonly #context: PickContext | undefined;
  readonly #isIdempotent: boolean;
  /** The oldest attempt that is still waiting for a response. */
  #current: AttemptHandler | undefined;
  /** Further attempts that are waiting, while the request is hedged. */
  #hedges: AttemptHandler[] | undefined;
  #winner: AttemptHandler | undefined;
  #triedEndpoints: Set<string> | undefined;
  #attemptCount = 0;
  /** Attempts that followed a refused or reset connection. They do not count as retries. */
  #failoverCount = 0;
  #hedgeTimer: Timer | undefined;
  #retryTimer: Timer | undefined;
  #queueWait: AbortController | undefined;
  #onSettled: (() => void) | undefined;
  /** True once the caller's response has been chosen, or the request has failed. */
  #isSettled = false;

  /** @param affinity ID of the endpoint to prefer, if the request's URL names one. */
  constructor(
    balancing: Balancing,
    options: Dispatcher.DispatchOptions,
    handler: CallerHandler,
    affinity?: string,
  ) {
    const { settings } = balancing;
    this.settings = settings;
    this.#balancing = balancing;
    this.#options = options;
    this.#handler = handler;
    // The application's callbacks run here, where an exception reaches the caller.
    const context = synchronous("context", settings.context?.(options));
    this.#context = affinity === undefined ? context : { ...context, affinity };
    this.#isIdempotent = synchronous("isIdempotent", settings.isIdempotent(options));
    if (!isReusable(options.body)) {
      const maxBytes = this.#isIdempotent ? settings.maxRetryBodyBytes : 0;
      this.body = new StreamedBody(options.body, maxBytes);
    }
  }

  /** Sends the first attempt. Returns false if its pool is busy. Errors go to the handler. */
  start(): boolean {
    try {
      this.#handler.onRequestStart?.(this.controller, undefined);
    } catch (error) {
      this.abort(error as Error);
    }
    if (this.#isSettled) return true;
    this.#balancing.balancer.attempts.begin();
    const hasCapacity = this.#attempt(false);
    if (!this.#isSettled) this.#scheduleHedge();
    return hasCapacity;
  }

  /** Fails the request with `reason`, before or during its response. */
  abort(reason: Error): void {
    if (this.#winner) this.#winner.abortDelivery(reason);
    else if (!this.#isSettled) this.#fail(reason);
  }

  /** Passes an error to the caller's handler. */
  failCaller(error: Error): void {
    this.scope.runInAsyncScope(() => this.#handler.onResponseError?.(this.controller, error));
  }

  /** Whether an error of an attempt came from the caller's body, arguments or dispatcher. */
  isCallersOwn(error: unknown): boolean {
    return (
      isCallerError(error) ||
      this.body?.hasFailed === true ||
      this.#balancing.isDestroyed?.() === true
    );
  }

  /**
   * Called when an attempt receives a failure status. Returns true if a hedge or a retry will
   * provide the response instead.
   */
  replaceAttempt(failed: AttemptHandler): boolean {
    this.#remove(failed);
    return this.#hasOtherAttempt() || (this.#isRepeatable() && this.#scheduleRetry(failed));
  }

  /** Called when an attempt fails without a response. */
  attemptFailed(attempt: AttemptHandler, error: Error, byCaller: boolean): void {
    this.#remove(attempt);
    if (this.#isSettled || this.#hasOtherAttempt()) return;
    const canRetry = !byCaller && (!attempt.sent || this.#isRepeatable());
    if (!canRetry || !this.#scheduleRetry(attempt)) this.#fail(error);
  }

  /** Called before an attempt's response is delivered to the caller. Cancels the other attempts. */
  attemptWon(attempt: AttemptHandler): void {
    this.#winner = attempt;
    this.#remove(attempt);
    this.#settle();
    if (attempt.isHedge) this.#balancing.balancer.attempts.hedgeWon();
  }

  #attempt(isHedge: boolean): boolean {
    let pick: Pick;
    try {
      pick = this.#balancing.balancer.pick(this.#pickContext());
    } catch (error) {
      if (isHedge) return true;
      const isOverloaded = error instanceof LoadBalancerError && error.code === "overloaded";
      if (isOverloaded && this.settings.waits) void this.#waitInQueue();
      else this.#fail(error as Error);
      return true;
    }
    return this.#send(pick, isHedge);
  }

  async #waitInQueue(): Promise<void> {
    this.#track();
    this.#queueWait = new AbortController();
    const { signal } = this.#queueWait;
    try {
      const pick = await this.#balancing.balancer.acquire(this.#pickContext(), { signal });
      this.#queueWait = undefined;
      if (this.#isSettled) pick.done(CANCELLED);
      else this.#send(pick, false);
    } catch (error) {
      if (!this.#isSettled) this.#fail(error as Error);
    }
  }

  #send(pick: Pick, isHedge: boolean): boolean {
    const attempt = new AttemptHandler(this, this.#handler, pick, ++this.#attemptCount, isHedge);
    if (this.#current === undefined) this.#current = attempt;
    else (this.#hedges ??= []).push(attempt);
    const unusable = addressError(pick.endpoint);
    if (unusable) {
      attempt.fail(unusable);
      return true;
    }
    const { attemptTimeoutMs } = this.settings;
    if (attemptTimeoutMs !== undefined) {
      attempt.timer = this.#setTimer(attemptTimeoutMs, () =>
        attempt.timeOut(attemptTimeoutError(pick.endpoint, attemptTimeoutMs)),
      );
    }
    const withBody = this.body && { ...this.#options, body: this.body.content };
    const request = (withBody ?? this.#options) as Dispatcher.DispatchOptions;
    const options = withCredentials(request, pick.endpoint);
    const { send } = this.#balancing;
    try {
      return attempt.trace ? attempt.trace.send(send, options, attempt) : send(options, attempt);
    } catch (error) {
      // An interceptor threw. In a retry's timer, that would be an uncaught exception.
      this.abort(error as Error);
      return true;
    }
  }

  #isRepeatable(): boolean {
    return this.#isIdempotent && (this.body?.isCopied ?? true);
  }

  #hasOtherAttempt(): boolean {
    return this.#current !== undefined || this.#retryTimer !== undefined;
  }

  #scheduleRetry(failed: AttemptHandler): boolean {
    const { attempts } = this.#balancing.balancer;
    const tried = this.#markTried(failed);
    const isFailover = attempts.failover?.(failed.pick, tried, this.#failoverCount + 1) === true;
    if (isFailover) this.#failoverCount++;
    const delayMs = isFailover ? 0 : attempts.retry(this.#attemptCount + 1 - this.#failoverCount);
    if (delayMs === undefined) return false;
    this.#track();
    // Even a delay of 0 needs a timer, because undici's client is still cleaning up.
    this.#retryTimer = this.#setTimer(delayMs, () => {
      this.#retryTimer = undefined;
      this.#attempt(false);
    });
    return true;
  }

  #scheduleHedge(): void {
    const { attempts } = this.#balancing.balancer;
    const delayMs = attempts.hedgeDelayMs();
    if (delayMs === undefined || !this.#isIdempotent) return;
    this.#hedgeTimer = this.#setTimer(delayMs, () => {
      this.#hedgeTimer = undefined;
      if (this.#current === undefined || !this.#isRepeatable()) return;
      if (!attempts.hedge(this.#attemptCount + 1)) return;
      this.#markTried(this.#current);
      this.#attempt(true);
      if (!this.#isSettled) this.#scheduleHedge();
    });
  }

  #markTried({ pick }: AttemptHandler): ReadonlySet<string> {
    return (this.#triedEndpoints ??= new Set(this.#context?.exclude)).add(pick.endpoint.id);
  }

  #setTimer(delayMs: number, fire: () => void): Timer {
    return this.#balancing.clock.setTimer(delayMs, () => this.scope.runInAsyncScope(fire));
  }

  #track(): void {
    if (this.#onSettled) return;
    this.#balancing.track?.({
      finished: new Promise((resolve) => (this.#onSettled = resolve)),
      abort: (error) => this.abort(error),
    });
  }

  #pickContext(): PickContext | undefined {
    const exclude = this.#triedEndpoints;
    return exclude ? { ...this.#context, exclude } : this.#context;
  }

  #fail(error: Error): void {
    if (this.#attemptCount > 0) markMaybeApplied(error);
    this.#settle(error);
    this.failCaller(error);
  }

  /**
   * Cancels all timers, the wait in the queue, and every attempt that has no response yet.
   *
   * @param reason The request's error, if it has failed.
   */
  #settle(reason?: Error): void {
    this.#isSettled = true;
    this.body?.release();
    this.#hedgeTimer?.cancel();
    this.#retryTimer?.cancel();
    this.#queueWait?.abort();
    this.#current?.cancel(reason);
    if (this.#hedges) for (const attempt of this.#hedges) attempt.cancel(reason);
    this.#onSettled?.();
  }

  #remove(attempt: AttemptHandler): void {
    if (this.#current === attempt) this.#current = this.#hedges?.shift();
    else if (this.#hedges) this.#hedges = this.#hedges.filter((other) => other !== attempt);
  }
}
