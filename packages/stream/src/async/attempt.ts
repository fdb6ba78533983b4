import { isPromiseLike } from "../base/is-promise-like.ts";

/** The second argument of an asynchronous call. */
export interface CallContext {
  /** Aborts when the attempt times out, or when the run stops or restarts. */
  readonly signal: AbortSignal;
}

/** One attempt of a call, which either settles or is aborted. */
export class Attempt<Out> implements CallContext {
  readonly deadlineMs: number;
  #controller: AbortController | undefined;
  #fail: ((error: unknown) => void) | undefined;

  constructor(deadlineMs: number) {
    this.deadlineMs = deadlineMs;
  }

  /** Created on first use, because most calls do not need one. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    return this.#controller.signal;
  }

  /**
   * Calls `succeed` or `fail` once. Does so synchronously if `call` throws or returns no promise.
   */
  run(
    call: () => Out | PromiseLike<Out>,
    succeed: (value: Out) => void,
    fail: (error: unknown) => void,
  ): void {
    this.#fail = fail;
    let returned: Out | PromiseLike<Out>;
    try {
      returned = call();
    } catch (error) {
      return this.#settle(() => fail(error));
    }
    if (!isPromiseLike(returned)) return this.#settle(() => succeed(returned));
    returned.then(
      (value) => this.#settle(() => succeed(value)),
      (error) => this.#settle(() => fail(error)),
    );
  }

  /** Fails the attempt. A result that arrives later is ignored. */
  abort(reason: Error): void {
    const fail = this.#fail;
    this.#controller ??= new AbortController();
    // Abort first: an immediate retry must not find this attempt's lookup in the cache.
    this.#controller.abort(reason);
    this.#settle(() => fail?.(reason));
  }

  /** Aborts the signal, and ignores the result. */
  cancel(): void {
    this.#fail = undefined;
    (this.#controller ??= new AbortController()).abort();
  }

  #settle(then: () => void): void {
    if (!this.#fail) return;
    this.#fail = undefined;
    then();
  }
}
