import { Backoff } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Wait } from "../acquire/wait.ts";
import { type Cancellation, pause, unlessAborted } from "../cancellation.ts";
import { SessionCore, type SessionTimes } from "../core/session-core.ts";
import type { LockEnv } from "../lock-env.ts";
import { LockError } from "../lock-error.ts";
import { asLockError, requestStore, STORE_BACKOFF } from "../request.ts";
import { DrivenSession } from "./driven-session.ts";

/**
 * A place is retired when it is left without a token. The store retains a marker for each until the
 * session ends, so a session with this many is replaced.
 */
const MAX_RETIRED_PLACES = 1_000;
/** Maximum number of shared sessions. Beyond it, each acquisition opens a session of its own. */
const MAX_SHARED_SESSIONS = 64;

interface SharedSession {
  readonly opening: Promise<DrivenSession>;
  /** Set once `opening` has resolved. */
  session?: DrivenSession;
}

/** Opens sessions, and shares one among all locks with the same `ttlMs` and `lockDelayMs`. */
export class SessionPool {
  readonly #env: LockEnv;
  readonly #stopping: Cancellation;
  readonly #shared = new Map<string, SharedSession>();
  readonly #sessions = new Set<DrivenSession>();

  constructor(env: LockEnv, stopping: Cancellation) {
    this.#env = env;
    this.#stopping = stopping;
  }

  /** All sessions that have not ended. */
  get sessions(): readonly DrivenSession[] {
    return [...this.#sessions];
  }

  /** Returns the shared session if it is already open and usable. */
  current(times: SessionTimes): DrivenSession | undefined {
    const session = this.#shared.get(keyOf(times))?.session;
    return session && isUsable(session) ? session : undefined;
  }

  /**
   * Returns the shared session, and opens one if necessary. Retries an unreachable store if
   * `mayWait` is true.
   *
   * @throws {LockError} The errors of `open`, or the reason that `wait` was aborted with.
   */
  async get(times: SessionTimes, wait: Wait, mayWait: boolean): Promise<DrivenSession> {
    const backoff = new Backoff(STORE_BACKOFF, this.#env.random);
    for (;;) {
      wait.throwIfAborted();
      const shared = this.#share(times);
      try {
        const session = await unlessAborted(wait, shared.opening);
        if (isUsable(session)) return session;
      } catch (error) {
        wait.throwIfAborted();
        const failure = asLockError(error);
        if (failure.code !== "unreachable" || !mayWait) throw failure;
        wait.failure = failure;
        this.#env.onRetry(failure, wait.name);
      }
      this.#unshare(times, shared);
      await pause(this.#env.clock, backoff.next(), wait);
    }
  }

  /**
   * Opens a new session.
   *
   * @throws {LockError} `unreachable`, `refused`, `stopped`, `invalid-option`.
   */
  async open(times: SessionTimes, maxIdleMs: number): Promise<DrivenSession> {
    const { store, clock } = this.#env;
    const stopping = this.#stopping;
    const sentAtMs = clock.now();
    const requestedMs = times.ttlMs + times.lockDelayMs;
    const { id, ttlMs } = await outsideTraces(() =>
      requestStore(this.#env, stopping, (call) => store.openSession(requestedMs, call)),
    );
    if (!(ttlMs > times.lockDelayMs)) {
      const limit = `the session timeout that the store grants (${ttlMs} ms)`;
      const message = `lockDelayMs (${times.lockDelayMs}) must be less than ${limit}`;
      throw new LockError("invalid-option", message);
    }
    const core = new SessionCore(times, sentAtMs, ttlMs);
    const session = new DrivenSession(id, core, this.#env, maxIdleMs);
    if (session.state === "ended") {
      const tookMs = Math.round(clock.now() - sentAtMs);
      const message = `opening a session took ${tookMs} ms, so it has already expired; raise ttlMs`;
      throw new LockError("unreachable", message);
    }
    this.#sessions.add(session);
    session.addMember({ sessionEnded: () => this.#sessions.delete(session) });
    if (!stopping.aborted) return session;
    await session.close();
    throw stopping.reason;
  }

  #share(times: SessionTimes): SharedSession {
    const existing = this.#shared.get(keyOf(times));
    if (existing) return existing;
    const shared: SharedSession = { opening: this.open(times, times.ttlMs) };
    if (this.#shared.size >= MAX_SHARED_SESSIONS) return shared;
    this.#shared.set(keyOf(times), shared);
    const unshare = (): void => this.#unshare(times, shared);
    shared.opening.then((session) => {
      shared.session = session;
      session.addMember({ sessionEnded: unshare });
    }, unshare);
    return shared;
  }

  #unshare(times: SessionTimes, shared: SharedSession): void {
    if (this.#shared.get(keyOf(times)) === shared) this.#shared.delete(keyOf(times));
  }
}

function isUsable(session: DrivenSession): boolean {
  return session.isAlive() && session.retiredPlaces < MAX_RETIRED_PLACES;
}

function keyOf({ ttlMs, lockDelayMs }: SessionTimes): string {
  return `${ttlMs}/${lockDelayMs}`;
}
