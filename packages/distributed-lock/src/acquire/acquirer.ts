import { Canceller, sharedSignal } from "../cancellation.ts";
import type { SessionTimes } from "../core/session-core.ts";
import type { LockEnv } from "../lock-env.ts";
import { LockError } from "../lock-error.ts";
import { type LocksOptions, SESSION_RULES, validate } from "../options.ts";
import { DrivenSession } from "../session/driven-session.ts";
import type { LockSession } from "../session/lock-session.ts";
import { SessionPool } from "../session/session-pool.ts";
import type { AcquireOptions } from "./acquire-options.ts";
import { Acquisition, type LockRequest } from "./acquisition.ts";
import { ActiveRuns } from "./active-runs.ts";
import { Hold } from "./hold.ts";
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
  #waiting = 0;
  #stopped: Promise<void> | undefined;

  constructor(env: LockEnv, options: Required<LocksOptions>) {
    this.env = env;
    this.runs = new ActiveRuns(env.clock);
    this.#options = options;
    this.#sessions = new SessionPool(env, this.#stopping);
    this.#watchers = new PermitWatchers(env);
  }

  /**
   * Resolves to `undefined` if the lock is busy and `waitMs` is 0. A caller that loses its place,
   * for example because its session expired, joins the end of the queue again.
   *
   * @throws {LockError}
   */
  async acquire(wanted: LockRequest, options: AcquireOptions): Promise<Hold | undefined> {
    const { maxWaiting, requestTimeoutMs } = this.#options;
    if (this.#waiting >= maxWaiting) {
      const message = `too many callers are waiting for locks (maxWaiting is ${maxWaiting})`;
      throw new LockError("overloaded", message);
    }
    const times = this.#sessionTimes(options);
    const mayWait = wanted.waitMs > 0;
    // A caller that does not wait is bounded by the request timeout instead.
    const wait = this.startWait(wanted.queue, mayWait ? wanted.waitMs : Infinity, options.signal);
    this.#waiting++;
    try {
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
          throw await afterLeaving(session, session.leave(acquisition.place, token), wait.reason);
        }
        if (result.kind === "busy") {
          await session.confirmLeave(acquisition.leaving, requestTimeoutMs);
          return undefined;
        }
        if (result.kind === "cancelled" || result.kind === "failed") {
          const error = result.kind === "failed" ? wait.failure : wait.reason;
          throw await afterLeaving(session, acquisition.leaving, error);
        }
      }
    } finally {
      this.#waiting--;
      wait[Symbol.dispose]();
    }
  }

  startWait(name: string, waitMs: number, signal: AbortSignal | undefined): Wait {
    return new Wait(this.env.clock, name, waitMs, signal && sharedSignal(signal), this.#stopping);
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
async function afterLeaving(
  session: DrivenSession,
  leaving: Acquisition["leaving"],
  error: unknown,
): Promise<unknown> {
  try {
    await session.confirmLeave(leaving, LEAVE_TIMEOUT_MS);
    return error;
  } catch (unconfirmed) {
    const { mayBlockMs } = unconfirmed as LockError;
    return Object.assign(error as LockError, { mayBlockMs });
  }
}

function checkedSession(session: LockSession): DrivenSession {
  if (!(session instanceof DrivenSession)) {
    throw new LockError("invalid-option", "session must be a session from openSession()");
  }
  if (session.isAlive()) return session;
  throw new LockError("session-expired", `session ${session.id} has ended; open a new one`);
}
