import type { Clock, Timer } from "@quorate/runtime";
import { mayHaveBeenApplied } from "@quorate/runtime/errors";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { inScopeOf } from "@quorate/runtime/tracing/internal";
import { type AttemptOperation, endAttempt, startAttempt } from "./attempt-operation.ts";
import type { BudgetedAttempts } from "./budgeted-attempts.ts";
import {
  abortOutcome,
  attemptTimeoutError,
  dependsOnEndpoint,
  namesOtherServer,
  returnedOutcome,
  thrownOutcome,
  TIMEOUT,
} from "./evidence.ts";
import { followSignal } from "./follow-signal.ts";
import type { AcquireOptions, Attempt, ExecuteOptions } from "./load-balancer.ts";
import type { OpenPick } from "./open-pick.ts";
import { CANCELLED, type Outcome } from "./outcome.ts";
import type { Pick, PickContext } from "./pick.ts";
import { synchronous } from "./synchronous.ts";

/** The parts of the balancer that an execution uses. */
export interface ExecutionHost {
  readonly clock: Clock;
  readonly attempts: BudgetedAttempts;
  enter(context: PickContext, options: AcquireOptions): Promise<OpenPick>;
}

/** The value that a call returned or threw. */
type Settled<T> = { readonly value: T } | { readonly error: unknown };

function defaultOutcome<T>(settled: Settled<T>): Outcome {
  return "value" in settled ? returnedOutcome(settled.value) : thrownOutcome(settled.error);
}

/** An attempt in flight. `signal` is a getter because Node.js creates it lazily, at some cost. */
class RunningAttempt implements Attempt {
  readonly number: number;
  readonly isHedge: boolean;
  readonly #controller = new AbortController();
  pick: OpenPick | undefined;
  timeout: Timer | undefined;
  timeoutError: Error | undefined;
  #isSignalUsed = false;
  #operation: AttemptOperation | undefined;

  constructor(number: number, isHedge: boolean) {
    this.number = number;
    this.isHedge = isHedge;
  }

  get signal(): AbortSignal {
    this.#isSignalUsed = true;
    return this.#controller.signal;
  }

  /** Lets the caller's signal end a stream that outlives the call. */
  follow(source: AbortSignal): void {
    if (this.#isSignalUsed) followSignal(source, this.#controller);
  }

  /** Calls `call` inside this attempt's operation. */
  run<T>(call: (pick: Pick, attempt: Attempt) => Promise<T>, pick: Pick): Promise<T> {
    const operation = startAttempt(pick.endpoint, this.number, this.isHedge);
    if (!operation) return call(pick, this);
    this.#operation = operation;
    return inScopeOf(operation, call.bind(undefined, pick, this));
  }

  /** Reports the outcome, if the attempt has a pick. Only the first call has an effect. */
  done(outcome: Outcome): void {
    this.pick?.done(outcome);
    if (this.#operation) endAttempt(this.#operation, outcome);
    this.#operation = undefined;
  }

  abort(reason: unknown): void {
    this.#controller.abort(reason);
  }
}

/**
 * Runs the attempts of one `execute` call. The first one that is not a failure wins.
 *
 * Every attempt starts from an `await` in this class, never from a callback. That preserves the
 * caller's async context even if the clock or the pending queue resumes it from another request.
 */
export class Execution<T> {
  readonly #host: ExecutionHost;
  readonly #call: (pick: Pick, attempt: Attempt) => Promise<T>;
  readonly #options: ExecuteOptions<T>;
  /** IDs of the endpoints that were tried, and of those that the caller excluded. */
  readonly #excluded: Set<string>;
  readonly #running = new Set<RunningAttempt>();
  #attempts = 0;
  /** The part of `#attempts` that were failovers, which do not count toward `maxAttempts`. */
  #failovers = 0;
  /** The attempts that have started, less those whose error proves that they had no effect. */
  #attemptsInDoubt = 0;
  #isFinished = false;
  /** A rejection that was retried. It is more useful than the failure of a later attempt. */
  #rejection: Settled<T> | undefined;
  #timer: Timer | undefined;
  #resolve: (settled: Settled<T>) => void = () => undefined;

  constructor(
    host: ExecutionHost,
    call: (pick: Pick, attempt: Attempt) => Promise<T>,
    options: ExecuteOptions<T>,
  ) {
    this.#host = host;
    this.#call = call;
    this.#options = options;
    this.#excluded = new Set(options.context?.exclude);
  }

  async run(): Promise<T> {
    const { signal, idempotent } = this.#options;
    signal?.throwIfAborted();
    const abort = (): void => this.#finish({ error: signal?.reason });
    signal?.addEventListener("abort", abort, { once: true });
    const settled = await new Promise<Settled<T>>((resolve) => {
      this.#resolve = resolve;
      this.#host.attempts.begin();
      void this.#attempt(false);
      const mayHedge = idempotent === true && !this.#isFinished;
      const hedgeDelayMs = mayHedge ? this.#host.attempts.hedgeDelayMs() : undefined;
      if (hedgeDelayMs !== undefined) void this.#hedgeAfter(hedgeDelayMs);
    });
    signal?.removeEventListener("abort", abort);
    if ("error" in settled)
      throw this.#attemptsInDoubt > 0 ? markMaybeApplied(settled.error) : settled.error;
    return settled.value;
  }

  /** @param previous The failure that this attempt retries. */
  async #attempt(isHedge: boolean, previous?: Settled<T>): Promise<void> {
    const attempt = new RunningAttempt(++this.#attempts, isHedge);
    this.#running.add(attempt);
    try {
      const context = { ...this.#options.context, exclude: this.#excluded };
      // The attempt serves as `AcquireOptions`: its signal aborts a wait in the pending queue.
      attempt.pick = await this.#host.enter(context, attempt);
    } catch (error) {
      this.#running.delete(attempt);
      // The original failure is more useful than the reason why its retry could not be sent.
      if (this.#running.size === 0) this.#finish(this.#rejection ?? previous ?? { error });
      return;
    }
    const { pick } = attempt;
    if (this.#isFinished) return pick.done(CANCELLED);
    this.#excluded.add(pick.endpoint.id);
    const timedOut = this.#startTimeout(attempt, pick);
    let settled: Settled<T>;
    this.#attemptsInDoubt++;
    try {
      const called = attempt.run(this.#call, pick);
      settled = { value: await (timedOut ? Promise.race([called, timedOut]) : called) };
    } catch (error) {
      settled = { error };
      if (!mayHaveBeenApplied(error)) this.#attemptsInDoubt--;
    }
    attempt.timeout?.cancel();
    if (attempt.timeoutError) settled = { error: attempt.timeoutError };
    if (!this.#isFinished) this.#handle(attempt, pick, settled);
  }

  /** Returns a promise that rejects at `attemptTimeoutMs`, even if the call ignores its signal. */
  #startTimeout(attempt: RunningAttempt, pick: OpenPick): Promise<never> | undefined {
    const { attemptTimeoutMs } = this.#options;
    if (attemptTimeoutMs === undefined) return undefined;
    return new Promise((_resolve, reject) => {
      attempt.timeout = this.#host.clock.setTimer(attemptTimeoutMs, () => {
        if (pick.firstByteAtMs >= 0) return;
        attempt.timeoutError = attemptTimeoutError(pick.endpoint, attemptTimeoutMs);
        reject(attempt.timeoutError);
        attempt.abort(attempt.timeoutError);
      });
    });
  }

  #handle(attempt: RunningAttempt, pick: OpenPick, settled: Settled<T>): void {
    let custom: Outcome | undefined;
    let outcome: Outcome;
    try {
      custom = attempt.timeoutError ? undefined : this.#classify(settled);
      outcome = attempt.timeoutError ? TIMEOUT : (custom ?? defaultOutcome(settled));
      attempt.done(outcome);
    } catch (error) {
      // A classifier threw or returned an invalid outcome, which is not the endpoint's fault.
      return this.#finish({ error });
    }
    this.#running.delete(attempt);
    const { signal } = this.#options;
    if (signal) attempt.follow(signal);
    if (outcome.kind !== "failure") {
      const mayMove = this.#options.idempotent === true && !custom && "error" in settled;
      if (mayMove && dependsOnEndpoint(settled.error)) return this.#retryElsewhere(settled);
      if (attempt.isHedge) this.#host.attempts.hedgeWon();
      return this.#finish(settled);
    }
    // Another attempt is in flight and may still succeed.
    if (this.#running.size > 0) return;
    const isUnsent =
      outcome.reason === "connect" && (custom !== undefined || this.#isOnlyRequest(pick, settled));
    const mayRetry = this.#options.idempotent === true || isUnsent;
    const delayMs = mayRetry ? this.#retryDelayMs(pick) : undefined;
    if (delayMs === undefined) this.#finish(this.#rejection ?? settled);
    else void this.#retryAfter(delayMs, settled);
  }

  /** Whether the request that failed was the call's only one. An earlier one may have had effect. */
  #isOnlyRequest({ endpoint }: OpenPick, settled: Settled<T>): boolean {
    if (this.#options.singleRequest !== true || !("error" in settled)) return false;
    return !namesOtherServer(settled.error, endpoint);
  }

  #retryElsewhere(rejection: Settled<T>): void {
    this.#rejection = rejection;
    if (this.#running.size > 0) return;
    const number = this.#attempts + 1 - this.#failovers;
    if (this.#host.attempts.retryElsewhere(this.#excluded, number)) {
      void this.#retryAfter(0, rejection);
    } else this.#finish(rejection);
  }

  /** Returns the verdict of the caller's classifiers, if they give one. */
  #classify(settled: Settled<T>): Outcome | undefined {
    const { classify, classifyError } = this.#options;
    return "value" in settled
      ? synchronous("classify", classify?.(settled.value))
      : synchronous("classifyError", classifyError?.(settled.error));
  }

  /** Returns `undefined` if no further attempt is allowed. */
  #retryDelayMs(failed: OpenPick): number | undefined {
    const { attempts } = this.#host;
    if (!attempts.failover(failed, this.#excluded, this.#failovers + 1)) {
      return attempts.retry(this.#attempts + 1 - this.#failovers);
    }
    this.#failovers++;
    return 0;
  }

  async #retryAfter(delayMs: number, previous: Settled<T>): Promise<void> {
    this.#timer?.cancel();
    if (delayMs > 0) await this.#sleep(delayMs);
    if (!this.#isFinished) void this.#attempt(false, previous);
  }

  async #hedgeAfter(delayMs: number): Promise<void> {
    await this.#sleep(delayMs);
    if (this.#isFinished || this.#isReceivingResponse()) return;
    if (this.#host.attempts.hedge(this.#attempts + 1)) void this.#attempt(true);
  }

  /** Never resolves if the timer is cancelled. */
  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#timer = this.#host.clock.setTimer(delayMs, resolve);
    });
  }

  /** A response that has started will usually finish before a hedge could. */
  #isReceivingResponse(): boolean {
    return [...this.#running].some(({ pick }) => pick !== undefined && pick.firstByteAtMs >= 0);
  }

  #finish(settled: Settled<T>): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.#timer?.cancel();
    const reason: unknown = this.#options.signal?.reason;
    for (const attempt of this.#running) {
      const isWaiting = attempt.pick !== undefined && attempt.pick.firstByteAtMs < 0;
      attempt.timeout?.cancel();
      attempt.done(isWaiting ? abortOutcome(reason, attempt.number) : CANCELLED);
      attempt.abort(reason);
    }
    this.#resolve(settled);
  }
}
