import type { AcquireOptions, WaitOptions } from "../acquire/acquire-options.ts";

/**
 * Several mutexes that are acquired and released together. Every process acquires them in the same
 * order, whatever the order of its list, so such calls cannot deadlock with each other.
 *
 * A caller holds the earlier names while it waits for a later one. If it loses one of them during
 * that wait, it releases the rest and starts again. If a call fails, it holds no name.
 */
export interface Mutexes {
  /** The distinct names, in the order in which they are acquired. */
  readonly names: readonly string[];
  /** Same as `Lock.acquire`, for all names. `waitMs` applies to the whole call. */
  acquire(options?: WaitOptions): Promise<HeldMutexes>;
  /** Same as `Lock.tryAcquire`. Resolves to `null` if any name is taken. */
  tryAcquire(options?: AcquireOptions): Promise<HeldMutexes | null>;
  /** Same as `Lock.run`, for all names. `waitMs` applies to the whole call. */
  run<R>(body: (held: HeldMutexes) => Promise<R> | R, options?: WaitOptions): Promise<R>;
}

/** A handle to several acquired mutexes. `await using` releases them, and never throws. */
export interface HeldMutexes extends AsyncDisposable {
  /** Same as `Mutexes.names`. */
  readonly names: readonly string[];
  /**
   * Same as `HeldLock.signal`. It aborts when any name is lost, and the others then stay held until
   * the release.
   */
  readonly signal: AbortSignal;
  /** The earliest `HeldLock.validUntil` of all names. */
  readonly validUntil: number;
  /** Whether `HeldLock.isValid` is true for every name. */
  readonly isValid: boolean;

  /**
   * Returns the fencing token of one name. It is comparable with the tokens of `mutex(name)`.
   *
   * @throws {LockError} `invalid-option` if `name` is not one of `names`.
   */
  readonly tokenOf: (name: string) => bigint;
  /** Same as `HeldLock.check`, for all names. */
  check(): Promise<void>;
  /** Same as `HeldLock.release`, for all names. */
  release(): Promise<void>;
}
