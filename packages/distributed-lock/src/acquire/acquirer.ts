import { Canceller, sharedSignal } from "../cancellation.ts";
import type { SessionTimes } from "../core/session-core.ts";
import type { LockEnv } from "../lock-env.ts";
import { AcquireTimeout, LockError } from "../lock-error.ts";
import { type LocksOptions, SESSION_RULES, validate } from "../options.ts";
import { asLockError } from "../request.ts";
import { DrivenSession } from "../session/driven-session.ts";
import type { LockSession } from "../session/lock-session.ts";
import { SessionPool } from "../session/session-pool.ts";
import type { AcquireOptions } from "./acquire-options.ts";
import { Acquisition, type LockRequest, type SessionPlace } from "./acquisition.ts";
import { ActiveRuns } from "./active-runs.ts";
import { Attempt, PLACE_LOST } from "./attempt.ts";
import { Hold } from "./hold.ts";
import { WAIT } from "./lock-operations.ts";
import { type LongWaitAdvice, LongWaits } from "./long-waits.ts";
import { PermitWatchers } from "./permit-watcher.ts";
import { TryTurns } from "./try-turns.ts";
import { Wait } from "./wait.ts";

type SessionOptions = Pick<AcquireOptions, "ttlMs" | "lockDelayMs">;

/** Time that a caller whose wait failed waits for the store to remove it from the queue. */
const LEAVE_TIMEOUT_MS = 500;
/**
 * Calls that are rejected immediately after `stop`. Further ones wait for a timer, so that a loop
 * that repeats them cannot starve the event loop.
 */
const MAX_PROMPT_REJECTIONS = 100;

/** Acquires the locks of one `Locks`, and owns the state that they share. */
export class Acquirer {
  readonly env: LockEnv;
  readonly runs: ActiveRuns;
  readonly defaultMetadata: string;
  readonly #options: Required<LocksOptions>;
  readonly #stopping = new Canceller();
  readonly #sessions: SessionPool;
  readonly #watchers: PermitWatchers;
  readonly #tries = new TryTurns();
  readonly #longWaits: LongWaits;
  /** Calls since `stop`, by the name of the election. All other locks share the name "". */
  readonly #lateCalls = new Map<string, number>();
  #stopped: Promise<void> | undefined;

  constructor(env: LockEnv, options: Required<LocksOptions>) {
    this.env = env;
    this.runs = new ActiveRuns(env.clock);
    this.defaultMetadata = options.metadata;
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
    return this.#asWaiter(wanted, options, advice, (wait) =>
      wanted.waitMs > 0
        ? this.#acquire(wanted, options, wait)
        : this.#try([wanted], options, wait).then((holds) => holds?.[0]),
    );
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
    const first = wanted[0]!;
    return this.#asWaiter(first, options, advice, (wait) => {
      if (first.waitMs === 0) return this.#try(wanted, options, wait);
      if (this.env.store.joinAll && wanted.length > 1)
        return this.#acquireTogether(wanted, options, wait);
      return this.#acquireInOrder(wanted, options, wait);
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

  /**
   * Same as `#runWaiter`, traced as the operation `lock:wait`. A busy lock is not an error there.
   */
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
    { kind, queue, waitMs }: LockRequest,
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
    if (this.#stopping.aborted) await this.#paceLateCall(kind === "election" ? queue : "");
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

  /**
   * Delays a call that follows `stop`, once there have been `MAX_PROMPT_REJECTIONS` of them. The
   * timer of an election does not keep the process alive, because a candidate may campaign in an
   * endless loop, which would prevent the exit.
   */
  async #paceLateCall(election: string): Promise<void> {
    const calls = (this.#lateCalls.get(election) ?? 0) + 1;
    this.#lateCalls.set(election, calls);
    if (calls <= MAX_PROMPT_REJECTIONS) return;
    await new Promise<void>((resolve) => {
      this.env.clock.setTimer(1, resolve).setKeepsAlive?.(election === "");
    });
  }

  /** Gets all locks or none, without waiting for a holder. */
  #try(
    wanted: readonly LockRequest[],
    options: AcquireOptions,
    wait: Wait,
  ): Promise<readonly Hold[] | undefined> {
    return this.#tries.run(wanted, wait, () => this.#tryNow(wanted, options, wait));
  }

  async #tryNow(
    wanted: readonly LockRequest[],
    options: AcquireOptions,
    wait: Wait,
  ): Promise<readonly Hold[] | undefined> {
    for (;;) {
      const session =
        this.#openedSession(options, wait) ??
        (await this.#sessions.get(this.#sessionTimes(options), wait, false));
      const attempt = new Attempt(session, wanted, wait);
      try {
        const admissions = await attempt.tryAll();
        if (admissions !== "busy") return attempt.hold(admissions);
      } catch (error) {
        if (error !== PLACE_LOST) throw await afterWithdrawing(session, attempt, error);
        await session.confirmLeave(attempt.withdraw(), this.#options.requestTimeoutMs);
        continue;
      }
      await session.confirmLeave(attempt.withdraw(), this.#options.requestTimeoutMs);
      return undefined;
    }
  }

  /** Takes all locks in one request if they are free, and otherwise one after the other. */
  async #acquireTogether(
    wanted: readonly LockRequest[],
    options: AcquireOptions,
    wait: Wait,
  ): Promise<readonly Hold[]> {
    const session =
      this.#openedSession(options, wait) ??
      (await this.#sessions.get(this.#sessionTimes(options), wait, true));
    const attempt = new Attempt(session, wanted, wait);
    try {
      const admissions = await attempt.joinAll();
      if (admissions !== "busy") return attempt.hold(admissions);
    } catch (error) {
      if (error !== PLACE_LOST) {
        wait.failure = asLockError(error);
        if (wait.failure.code !== "unreachable")
          throw await afterWithdrawing(session, attempt, error);
        this.env.onRetry(wait.failure, wait.name);
      }
      void attempt.withdraw();
      return this.#acquireInOrder(wanted, options, wait);
    }
    // A lock is busy. The caller keeps its place in the first queue, and leaves the others.
    return this.#acquireInOrder(wanted, options, wait, { session, place: attempt.keepFirst() });
  }

  async #acquireInOrder(
    wanted: readonly LockRequest[],
    options: AcquireOptions,
    wait: Wait,
    first?: SessionPlace,
  ): Promise<readonly Hold[]> {
    const holds: Hold[] = [];
    try {
      for (let queued = first; holds.length < wanted.length; queued = undefined) {
        const next = wanted[holds.length]!;
        wait.name = next.queue;
        const hold = await this.#acquire(next, options, wait, queued);
        holds.push(hold);
        // An unconfirmed release is retried in the background, and only delays the next attempt.
        if (!holds.every(({ isValid }) => isValid))
          Hold.releaseAll(holds.splice(0), false).catch(() => {});
      }
    } catch (error) {
      throw await afterLeaving(Hold.releaseAll(holds, false, LEAVE_TIMEOUT_MS), error);
    }
    return holds;
  }

  /** @param first The place to start with, if the caller is already in the queue. */
  async #acquire(
    wanted: LockRequest,
    options: AcquireOptions,
    wait: Wait,
    first?: SessionPlace,
  ): Promise<Hold> {
    for (let queued = first; ; queued = undefined) {
      const session =
        queued?.session ??
        this.#openedSession(options, wait) ??
        (await this.#sessions.get(this.#sessionTimes(options), wait, true));
      const place = queued?.place ?? session.takePlace(wanted.queue, wanted.role);
      const acquisition = new Acquisition({ session, place }, wanted, wait, this.#watchers);
      const result = await acquisition.run();
      // A grant is void if the session has ended since the store sent it.
      if (result.kind === "admitted" && session.isAlive()) {
        if (!wait.aborted) return new Hold(session, acquisition.place, result);
        // Leaving without a token also blocks a join that may still be in flight.
        const token = result.hasUnknownJoin ? undefined : result.token;
        const leaving = session.leave(acquisition.place, token);
        throw await afterLeaving(session.confirmLeave(leaving, LEAVE_TIMEOUT_MS), wait.reason);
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

  /** Returns the session for a caller that has not aborted, unless it must be opened first. */
  #openedSession(options: AcquireOptions, wait: Wait): DrivenSession | undefined {
    wait.throwIfAborted();
    if (!options.session) return this.#sessions.current(this.#sessionTimes(options));
    const session = checkedSession(options.session);
    for (const name of ["ttlMs", "lockDelayMs"] as const) {
      if ((options[name] ?? session.times[name]) === session.times[name]) continue;
      const message = `${name} differs from the session's; pass it to openSession() instead`;
      throw new LockError("invalid-option", message);
    }
    return session;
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

function afterWithdrawing(
  session: DrivenSession,
  attempt: Attempt,
  error: unknown,
): Promise<unknown> {
  return afterLeaving(
    session.confirmLeave(attempt.withdraw(), LEAVE_TIMEOUT_MS),
    asLockError(error),
  );
}

function checkedSession(session: LockSession): DrivenSession {
  if (!(session instanceof DrivenSession)) {
    throw new LockError("invalid-option", "session must be a session from openSession()");
  }
  if (session.isAlive()) return session;
  throw new LockError("session-expired", `session ${session.id} has ended; open a new one`);
}
