import { Canceller, sharedSignal } from "../cancellation.ts";
import type { SessionTimes } from "../core/session-core.ts";
import type { LockEnv } from "../lock-env.ts";
import { AcquireTimeout, LockError } from "../lock-error.ts";
import { type LocksOptions, SESSION_RULES, validate } from "../options.ts";
import { DrivenSession } from "../session/driven-session.ts";
import type { LockSession } from "../session/lock-session.ts";
import { SessionPool } from "../session/session-pool.ts";
import type { AcquireOptions } from "./acquire-options.ts";
import { Acquisition, type LockRequest } from "./acquisition.ts";
import { ActiveRuns } from "./active-runs.ts";
import { Hold } from "./hold.ts";
import { WAIT } from "./lock-operations.ts";
import { type LongWaitAdvice, LongWaits } from "./long-waits.ts";
import { PermitWatchers } from "./permit-watcher.ts";
import { Wait } from "./wait.ts";

type SessionOptions = Pick<AcquireOptions, "ttlMs" | "lockDelayMs">;

/** Time that a caller whose wait failed waits for the store to remove it from the queue. */
const LEAVE_TIMEOUT_MS = 500;

/** Acquires the locks of one `Locks`, and owns the state that they share. */
export class Acquirer {
  readonly env: LockEnv;
  readonly runs: ActiveRuns;
  readonly #options: Required<LocksOptions>;
  readonly #stopping = new Canceller();
  readonly #sessions: SessionPool;
  readonly #watchers: PermitWatchers;
  readonly #longWaits: LongWaits;
  #stopped: Promise<void> | undefined;

  constructor(env: LockEnv, options: Required<LocksOptions>) {
    this.env = env;
    this.runs = new ActiveRuns(env.clock);
    this.#options = options;
    this.#sessions = new SessionPool(env, this.#stopping);
    this.#watchers = new PermitWatchers(env);
    this.#longWaits = new LongWaits(env, (id) =>
      this.#sessions.sessions.some((it) => it.id === id),
    );
  }

  /**
   * Resolves to `undefined` if the lock is busy and `waitMs` is 0. A caller that loses its place,
   * for example because its session expired, joins the end of the queue again.
   *
   * @param advice Without it, a long wait is not reported.
   * @throws {LockError}
   */
  acquire(
    wanted: LockRequest,
    options: AcquireOptions,
    advice: LongWaitAdvice | undefined,
  ): Promise<Hold | undefined> {
    return this.#asWaiter(wanted, options, advice, (wait) => this.#acquire(wanted, options, wait));
  }

  /**
   * Same as `acquire` for several locks, which are acquired in the given order within one `waitMs`.
   * The caller gets all of them or none. If it loses one before it has all, it starts again.
   */
  acquireAll(
    wanted: readonly LockRequest[],
    options: AcquireOptions,
    advice: LongWaitAdvice | undefined,
  ): Promise<readonly Hold[] | undefined> {
    return this.#asWaiter(wanted[0]!, options, advice, async (wait) => {
      const holds: Hold[] = [];
      try {
        while (holds.length < wanted.length) {
          const next = wanted[holds.length]!;
          wait.name = next.queue;
          const hold = await this.#acquire(next, options, wait);
          if (!hold) break;
          holds.push(hold);
          // An unconfirmed release is retried in the background, and only delays the next attempt.
          if (!holds.every(({ isValid }) => isValid)) release(holds.splice(0)).catch(() => {});
        }
      } catch (error) {
        throw await afterLeaving(release(holds, LEAVE_TIMEOUT_MS), error);
      }
      if (holds.length === wanted.length) return holds;
      await release(holds);
      return undefined;
    });
  }

  startWait(name: string, waitMs: number, signal: AbortSignal | undefined): Wait {
    return new Wait(this.env, name, waitMs, signal && sharedSignal(signal), this.#stopping);
  }

  async openSession(options: SessionOptions | undefined): Promise<LockSession> {
    const times = this.#sessionTimes(validate.options("openSession", options, SESSION_RULES));
    return this.#sessions.open(times, Infinity);
  }

  /** See `Locks.stop`. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  /** Same as `#runWaiter`, as a `lock:wait`. A lock that is busy does not make it fail. */
  #asWaiter<T>(
    wanted: LockRequest,
    options: AcquireOptions,
    advice: LongWaitAdvice | undefined,
    acquire: (wait: Wait) => Promise<T>,
  ): Promise<T> {
    if (!WAIT.hasSubscribers) return this.#runWaiter(wanted, options, advice, acquire);
    return WAIT.trace({ name: wanted.queue, kind: wanted.kind }, (operation) =>
      this.#runWaiter(wanted, options, advice, async (wait) => {
        wait.operation = operation;
        const acquired = await acquire(wait);
        if (acquired === undefined) operation.details.isBusy = true;
        return acquired;
      }),
    );
  }

  /** Runs `acquire` as one of the `maxWaiting` callers. */
  async #runWaiter<T>(
    { queue, waitMs }: LockRequest,
    { signal }: AcquireOptions,
    advice: LongWaitAdvice | undefined,
    acquire: (wait: Wait) => Promise<T>,
  ): Promise<T> {
    const { maxWaiting } = this.#options;
    const { clock, meter } = this.env;
    if (meter.waiting >= maxWaiting) {
      const message = `too many callers are waiting for locks (maxWaiting is ${maxWaiting})`;
      throw new LockError("overloaded", message);
    }
    // A caller that does not wait is bounded by the request timeout instead.
    const wait = this.startWait(queue, waitMs > 0 ? waitMs : Infinity, signal);
    const warning = advice && this.#longWaits.watch(wait, advice);
    const startedAtMs = clock.now();
    meter.waiting++;
    try {
      return await acquire(wait);
    } catch (error) {
      if (error instanceof AcquireTimeout) meter.timeouts++;
      throw error;
    } finally {
      meter.waiting--;
      meter.waits.record(clock.now() - startedAtMs);
      warning?.cancel();
      wait[Symbol.dispose]();
    }
  }

  async #acquire(
    wanted: LockRequest,
    options: AcquireOptions,
    wait: Wait,
  ): Promise<Hold | undefined> {
    const times = this.#sessionTimes(options);
    const mayWait = wanted.waitMs > 0;
    for (;;) {
      wait.throwIfAborted();
      const session = options.session
        ? checkedSession(options.session)
        : (this.#sessions.current(times) ?? (await this.#sessions.get(times, wait, mayWait)));
      const acquisition = new Acquisition(session, wanted, wait, this.#watchers);
      const result = await acquisition.run();
      // A grant is void if the session has ended since the store sent it.
      if (result.kind === "admitted" && session.isAlive()) {
        if (!wait.aborted) return new Hold(session, acquisition.place, result);
        const token = result.hasUnknownJoin ? undefined : result.token;
        const leaving = session.leave(acquisition.place, token);
        throw await afterLeaving(session.confirmLeave(leaving, LEAVE_TIMEOUT_MS), wait.reason);
      }
      if (result.kind === "busy") {
        await session.confirmLeave(acquisition.leaving, this.#options.requestTimeoutMs);
        return undefined;
      }
      if (result.kind === "cancelled" || result.kind === "failed") {
        const error = result.kind === "failed" ? wait.failure : wait.reason;
        throw await afterLeaving(
          session.confirmLeave(acquisition.leaving, LEAVE_TIMEOUT_MS),
          error,
        );
      }
    }
  }

  async #stop(): Promise<void> {
    this.#stopping.abort(new LockError("stopped", "stop() was called on these locks"));
    this.#watchers.stop();
    if (!this.runs.isEmpty) await this.runs.drain(this.#options.drainTimeoutMs);
    await Promise.all(this.#sessions.sessions.map((session) => this.runs.closeSession(session)));
  }

  #sessionTimes({ ttlMs, lockDelayMs }: SessionOptions): SessionTimes {
    const defaults = this.#options;
    return {
      ttlMs: ttlMs ?? defaults.ttlMs,
      lockDelayMs: lockDelayMs ?? defaults.lockDelayMs,
      maxClockDrift: defaults.maxClockDrift,
    };
  }
}

/** Returns `error` once the caller has left the queue. Sets `mayBlockMs` if that is unconfirmed. */
async function afterLeaving(confirmation: Promise<unknown>, error: unknown): Promise<unknown> {
  try {
    await confirmation;
    return error;
  } catch (unconfirmed) {
    const { mayBlockMs } = unconfirmed as LockError;
    return Object.assign(error as LockError, { mayBlockMs });
  }
}

function release(holds: readonly Hold[], timeoutMs?: number): Promise<unknown> {
  return Promise.all(holds.map(async (hold) => hold.releaseHandle(timeoutMs)));
}

function checkedSession(session: LockSession): DrivenSession {
  if (!(session instanceof DrivenSession)) {
    throw new LockError("invalid-option", "session must be a session from openSession()");
  }
  if (session.isAlive()) return session;
  throw new LockError("session-expired", `session ${session.id} has ended; open a new one`);
}
