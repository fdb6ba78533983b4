import { Backoff, type Clock, pause, systemRandom } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { StreamError } from "../../base/stream-error.ts";
import { reasonOf } from "../shared/failures.ts";

/** Options for a source that reconnects. */
export interface ReconnectOptions {
  /**
   * Minimum delay before reconnecting, in ms. The delay doubles after each failed attempt, and is
   * then shortened by up to half at random.
   *
   * @default 1000
   */
  readonly retryMs?: number;
  /** Maximum delay before reconnecting, in ms, even if the server requests more. @default 30000 */
  readonly maxRetryMs?: number;
  /**
   * Time without a connection, in ms, after which a failed attempt fails the source with
   * `unavailable`.
   *
   * @default 120000
   */
  readonly retryForMs?: number;
}

const DURATION = is.number({ min: 0, max: Infinity });

export const RECONNECT_RULES: OptionRules<ReconnectOptions> = {
  retryMs: DURATION,
  maxRetryMs: DURATION,
  retryForMs: DURATION,
};

/** The range that Node.js timers and sockets accept. */
export const POSITIVE_INT32: Rule = is.number({ min: 1, max: 2 ** 31 - 1 });

/** Decides when a source reconnects, and when it stops trying. */
export class Reconnection {
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #maxRetryMs: number;
  readonly #retryForMs: number;
  #minDelayMs!: number;
  #backoff!: Backoff;
  #deadlineMs: number | undefined;
  /** Only a failure before the first connection causes a warning, and only once. */
  #shouldWarn = true;

  constructor(
    { retryMs = 1_000, maxRetryMs = 30_000, retryForMs = 120_000 }: ReconnectOptions,
    clock: Clock,
    signal: AbortSignal,
  ) {
    this.#clock = clock;
    this.#signal = signal;
    this.#maxRetryMs = maxRetryMs;
    this.#retryForMs = retryForMs;
    this.setMinDelay(retryMs);
  }

  /** Sets the minimum delay, for example to the one that the server requests. */
  setMinDelay(retryMs: number): void {
    this.#minDelayMs = Math.min(retryMs, this.#maxRetryMs);
    const backoff = { minBackoffMs: this.#minDelayMs, maxBackoffMs: this.#maxRetryMs, jitter: 0.5 };
    this.#backoff = new Backoff(backoff, systemRandom);
  }

  /** Call when a connection opens. Clears the deadline, but does not reset the backoff. */
  connected(): void {
    this.#deadlineMs = undefined;
    this.#shouldWarn = false;
  }

  /** Call when data arrives. Resets the backoff. */
  received(): void {
    this.#backoff.reset();
  }

  /**
   * Resolves when it is time to reconnect, or when the signal aborts.
   *
   * @param cause The connection's error, or `undefined` if the server closed the connection.
   * @throws {StreamError} `unavailable` once `retryForMs` has passed.
   */
  async wait(url: string, cause: unknown): Promise<void> {
    if (this.#signal.aborted) return;
    this.#deadlineMs ??= this.#clock.now() + this.#retryForMs;
    const reason = cause === undefined ? "the server closed the connection" : reasonOf(cause);
    const text = `cannot read ${url}: ${reason}. Start the server, or correct the url option`;
    if (this.#clock.now() >= this.#deadlineMs)
      throw new StreamError("unavailable", text, { cause });
    if (this.#shouldWarn) {
      this.#shouldWarn = false;
      emitWarning("QUORATE_SOURCE_RETRY", `${text}. Retrying for ${this.#retryForMs} ms`, {
        err: cause,
      });
    }
    await pause(this.#clock, Math.max(this.#minDelayMs, this.#backoff.next()), [this.#signal]);
  }
}
