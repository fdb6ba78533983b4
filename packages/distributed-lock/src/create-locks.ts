import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { AcquireOptions } from "./acquire/acquire-options.ts";
import { Acquirer } from "./acquire/acquirer.ts";
import type { LockKind } from "./acquire/lock-operations.ts";
import { DEADLOCK_ADVICE } from "./acquire/long-waits.ts";
import { createLockEnv, type LockEnv } from "./lock-env.ts";
import type { LockMetrics } from "./lock-metrics.ts";
import type { Locks, ReadWriteLock } from "./locks.ts";
import { PendingTicks } from "./once/pending-ticks.ts";
import {
  type OnceBody,
  type OnceOptions,
  type OnceResult,
  readLastCompleted,
  runOnce,
} from "./once/run-once.ts";
import { resolveTick, type Tick } from "./once/tick.ts";
import { checkedName, checkStore, type LocksOptions, resolveOptions, validate } from "./options.ts";
import { type Barrier, QueueBarrier } from "./recipes/barrier.ts";
import { type Election, QueueElection } from "./recipes/election.ts";
import type { ListOptions, Lock, Semaphore } from "./recipes/lock.ts";
import type { Mutexes } from "./recipes/mutexes.ts";
import { QueueLock } from "./recipes/queue-lock.ts";
import { QueueMutexes } from "./recipes/queue-mutexes.ts";
import { QueueSemaphore } from "./recipes/queue-semaphore.ts";
import type { LockSession } from "./session/lock-session.ts";
import { CLOCK_RULES } from "./store/backend-options.ts";
import type { CoordinationStore } from "./store/coordination-store.ts";
import type { Guarantees } from "./store/guarantees.ts";

/** Dependencies of `createLocks` that tests can replace. */
export interface LocksDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** Source of jitter for retry delays. @default systemRandom */
  readonly random?: Random;
}

const DEPENDENCY_RULES: OptionRules<LocksDependencies> = {
  ...CLOCK_RULES,
  random: is.random("next", "fork"),
};

/**
 * The rule for a semaphore's total permits. A store reports at most 1,000 contenders ahead of a
 * waiter, which sets the maximum.
 */
const WHERE_OPTIONS_GO = "pass waitMs to the call that waits, and ttlMs to createLocks";
const TOTAL_PERMITS = is.integer({ min: 1, max: 1_000 });

/**
 * Creates locks backed by `store`. All processes that use the same store and name share a lock.
 *
 * @throws {LockError} `invalid-option`, also if `store` is a database client instead of a store.
 *
 * @example
 * ```ts
 * import { createLocks } from "@quorate/distributed-lock";
 * import { createMemoryStore } from "@quorate/distributed-lock/memory";
 *
 * // The memory store serves one process. Several need a shared store, such as PostgreSQL.
 * const locks = createLocks(createMemoryStore());
 *
 * await locks.mutex("orders/7").run(async ({ token, signal }) => {
 *   signal.throwIfAborted(); // The signal aborts if the lock is lost.
 *   console.log(`holding the lock with fencing token ${token}`);
 * });
 * await locks.stop();
 * ```
 *
 * @see The guide `docs/reference/distributed-lock.md`, which ships with this package.
 */
export function createLocks(
  store: CoordinationStore,
  options?: LocksOptions,
  dependencies?: LocksDependencies,
): Locks {
  checkStore(store);
  const resolved = resolveOptions(options);
  const given = validate.options("createLocks", dependencies, DEPENDENCY_RULES);
  const { clock = systemClock, random = systemRandom } = given;
  return new StoreLocks(createLockEnv(store, resolved, clock, random.fork("locks")), resolved);
}

class StoreLocks implements Locks {
  readonly #acquirer: Acquirer;
  readonly #pendingTicks = new PendingTicks();

  constructor(env: LockEnv, options: Required<LocksOptions>) {
    this.#acquirer = new Acquirer(env, options);
  }

  get guarantees(): Guarantees {
    return this.#acquirer.env.store.guarantees;
  }

  mutex(name: string, extra?: unknown): Lock {
    validate.noOptions("mutex", extra, WHERE_OPTIONS_GO);
    return this.#lock(name, "mutex");
  }

  mutexes(names: readonly string[], extra?: unknown): Mutexes {
    validate.noOptions("mutexes", extra, WHERE_OPTIONS_GO);
    return new QueueMutexes(this.#acquirer, names);
  }

  readWriteLock(name: string, extra?: unknown): ReadWriteLock {
    validate.noOptions("readWriteLock", extra, WHERE_OPTIONS_GO);
    return { name, read: this.#lock(name, "read"), write: this.#lock(name, "write") };
  }

  semaphore(name: string, total: number, extra?: unknown): Semaphore {
    validate.noOptions("semaphore", extra, WHERE_OPTIONS_GO);
    validate.argument("permits", total, TOTAL_PERMITS);
    return new QueueSemaphore(this.#acquirer, checkedName(name), total);
  }

  election(name: string, extra?: unknown): Election {
    validate.noOptions("election", extra, WHERE_OPTIONS_GO);
    const mutex = new QueueLock(this.#acquirer, checkedName(name), "election");
    return new QueueElection(this.#acquirer, mutex);
  }

  barrier(name: string, extra?: unknown): Barrier {
    validate.noOptions("barrier", extra, WHERE_OPTIONS_GO);
    return new QueueBarrier(this.#acquirer, this.#lock(name, "barrier"));
  }

  async once<R>(
    name: string,
    tick: Tick,
    body: OnceBody<R>,
    options?: OnceOptions,
  ): Promise<OnceResult<R>> {
    const { env } = this.#acquirer;
    const job = checkedName(name);
    const resolved = resolveTick(tick, env.clock);
    validate.argument("body", body, is.function);
    return this.#pendingTicks.track(job, resolved, (advice) => {
      const mutex = new QueueLock(this.#acquirer, job, "once", advice);
      return runOnce(env, mutex, resolved, body, options);
    });
  }

  async lastCompletedTick(
    name: string,
    options?: ListOptions,
  ): Promise<number | string | undefined> {
    return readLastCompleted(this.#acquirer.env, checkedName(name), options);
  }

  openSession(options?: Pick<AcquireOptions, "ttlMs" | "lockDelayMs">): Promise<LockSession> {
    return this.#acquirer.openSession(options);
  }

  metrics(): LockMetrics {
    return this.#acquirer.env.meter.metrics();
  }

  stop(): Promise<void> {
    return this.#acquirer.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #lock(name: string, kind: LockKind): Lock {
    return new QueueLock(this.#acquirer, checkedName(name), kind, DEADLOCK_ADVICE);
  }
}
