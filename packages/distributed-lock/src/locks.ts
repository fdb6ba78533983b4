import type { AcquireOptions } from "./acquire/acquire-options.ts";
import type { LockMetrics } from "./lock-metrics.ts";
import type { OnceBody, OnceOptions, OnceResult } from "./once/run-once.ts";
import type { Tick } from "./once/tick.ts";
import type { Barrier } from "./recipes/barrier.ts";
import type { Election } from "./recipes/election.ts";
import type { ListOptions, Lock, Semaphore } from "./recipes/lock.ts";
import type { Mutexes } from "./recipes/mutexes.ts";
import type { LockSession } from "./session/lock-session.ts";
import type { Guarantees } from "./store/guarantees.ts";

/**
 * The named locks of one store. Locks with the same name share one queue, so use each name for one
 * kind of lock. The exception is a mutex, which is the `write` side of the read-write lock. A
 * name is 1 to 255 bytes of UTF-8 without control characters.
 */
export interface Locks extends AsyncDisposable {
  /** The guarantees of the underlying store. */
  readonly guarantees: Guarantees;

  /** Returns a lock with one holder at a time. */
  mutex(name: string): Lock;
  /**
   * Returns the mutexes of 1 to 1,000 names, to acquire in one call without deadlock. The order of
   * the names does not matter, and a repeated name is locked once.
   */
  mutexes(names: readonly string[]): Mutexes;
  /** Returns a lock for one writer or many readers. It is FIFO, so neither side starves. */
  readWriteLock(name: string): ReadWriteLock;
  /** Returns a semaphore with 1 to 1,000 permits. Every process must pass the same number. */
  semaphore(name: string, permits: number): Semaphore;
  /** Returns a leader election. */
  election(name: string): Election;
  /** Returns a barrier, which blocks its waiters while any process has it raised. */
  barrier(name: string): Barrier;

  /**
   * Runs one tick of a scheduled job on exactly one instance. Every instance calls this with the
   * same `name` and `tick`. One runs `body` under `mutex(name)` and records the tick in the store.
   * The others wait for it and resolve to `skipped`. Later ticks wait too, so give `body` a timeout.
   *
   * If `body` throws, or its process crashes or loses the lock, the tick is not recorded and the
   * next waiting instance runs it. A body can therefore start more than once, unless you
   * pass `atMostOnce`.
   *
   * A body that blocks the event loop for `ttlMs` loses the lock. If it returns before its signal
   * aborts, the call waits up to 60 s for the mutex again and records the
   * tick, so that later callers skip it. The call still rejects with `LockLost`.
   *
   * @throws {LockLost} The lock was lost before the tick was confirmed as completed, so another
   * instance may have run concurrently.
   * @throws {LockError} `invalid-option` if the tick is older than the last 40 recorded ticks;
   * `unreachable` if the tick may or may not be recorded; the errors of `Lock.acquire`.
   * @throws Whatever `body` throws.
   */
  once<R>(
    name: string,
    tick: Tick,
    body: OnceBody<R>,
    options?: OnceOptions,
  ): Promise<OnceResult<R>>;

  /**
   * Returns the tick that `once` completed most recently for this job, in the form that its body
   * received, or `undefined` if there is none. Does not wait for a tick that is running.
   *
   * @throws {LockError} `unreachable`, `refused`, `invalid-option`.
   */
  lastCompletedTick(name: string, options?: ListOptions): Promise<number | string | undefined>;

  /**
   * Opens a dedicated session to pass as `AcquireOptions.session`. Use it to receive `jeopardy`
   * events, or to release many locks by closing it. It is renewed until it is closed.
   *
   * @throws {LockError} `unreachable`, `refused`, `stopped`, `invalid-option`.
   */
  openSession(options?: Pick<AcquireOptions, "ttlMs" | "lockDelayMs">): Promise<LockSession>;

  /**
   * Shuts down. Never rejects, and does not close the store.
   *
   * 1. Waiting and new callers are rejected with `stopped`.
   * 2. Running `run` bodies get `drainTimeoutMs` to finish. All locks are renewed during this time.
   * 3. The signals of the remaining bodies abort, and the bodies get one more second to return.
   * 4. All sessions are closed, which releases the remaining locks (`revoked`).
   *
   * A lock is never released while its body runs. The session of a body that is still running at
   * step 4 is no longer renewed: it is closed when the body returns, or expires after `ttlMs`.
   *
   * A body that awaits `stop()` waits for itself until step 4, so call it there without `await`.
   */
  stop(): Promise<void>;
  /** Returns the metrics of all locks of this object. Does not contact the store. */
  metrics(): LockMetrics;
}

/** The two sides of a read-write lock. */
export interface ReadWriteLock {
  readonly name: string;
  /** Shared with other readers. */
  readonly read: Lock;
  /** Excludes readers and other writers. */
  readonly write: Lock;
}
