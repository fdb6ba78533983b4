import type { Pick } from "./pick.ts";

/**
 * The retry, failover and hedging decisions of `execute` as synchronous calls, for drivers that run
 * their own attempts, such as the undici dispatcher. They share one budget with `execute`. The
 * driver must decide whether a request is safe to send twice.
 */
export interface AttemptControl {
  /** Call before the first attempt of a request. Adds the request's share to the retry budget. */
  begin(): void;
  /**
   * Whether the request may move to another endpoint immediately, because the connection of an
   * attempt was refused or reset. If this returns false, call `retry`.
   *
   * @param failed The pick of the failed attempt, after its `done` was called.
   * @param tried The IDs that the next pick will exclude, including that of `failed`.
   * @param number 1 for the request's first failover.
   */
  failover?(failed: Pick, tried: ReadonlySet<string>, number: number): boolean;
  /**
   * Charges a retry to the budget.
   *
   * @param number The number of the next attempt, from 2. Failovers are not counted.
   * @returns The delay before the attempt in ms, or `undefined` if the budget or
   * `retry.maxAttempts` does not allow it.
   */
  retry(number: number): number | undefined;
  /** How long to wait for a response before hedging, in ms. `undefined` means do not hedge. */
  hedgeDelayMs(): number | undefined;
  /** Charges attempt `number` (from 2) to the budget as a hedge. Returns whether it may be sent. */
  hedge(number: number): boolean;
  /** Records in the metrics that a hedge responded first. */
  hedgeWon(): void;
}
