import type { SessionTimes } from "../core/session-core.ts";
import { Ending, sharedSignal } from "../ending.ts";
import { LockError } from "../lock-error.ts";
import { checkMetadata, type LocksOptions, SESSION_RULES, validate } from "../options.ts";
import type { LockEnv } from "../lock-env.ts";
import { DrivenSession } from "../session/driven-session.ts";
import type { LockSession } from "../session/lock-session.ts";
import { SessionPool } from "../session/session-pool.ts";
import type { Blockers, Role } from "../store/coordination-store.ts";
import type { AcquireOptions } from "./acquire-options.ts";
import { Acquisition, type Wanted } from "./acquisition.ts";
import { GiveUp } from "./give-up.ts";
import type { HeldLock } from "./held-lock.ts";
import { Hold } from "./hold.ts";

/** What a kind of lock asks of its queue. */
export interface QueueRule {
  readonly queue: string;
  readonly role: Role;
  readonly blockers: Blockers;
}

/** Gets locks: under one session after the other, until it holds or gives up. */
export class Acquirer {
  readonly env: LockEnv;
  readonly stopping: Ending = new Ending();
  readonly #options: Required<LocksOptions>;
  readonly #sessions: SessionPool;
  #waiting = 0;

  constructor(env: LockEnv, options: Required<LocksOptions>) {
    this.env = env;
    this.#options = options;
    this.#sessions = new SessionPool(env);
  }

  openSession(options?: Pick<AcquireOptions, "ttlMs" | "lockDelayMs">): Promise<LockSession> {
    return this.#sessions.open(this.times(validate.options("openSession", options, SESSION_RULES)));
  }

  async stop(): Promise<void> {
    this.stopping.end(new LockError("stopped", "the locks were stopped"));
    await this.#sessions.stop();
  }

  /** Undefined when it is busy and `waitMs` is 0. @throws {LockError} */
  async acquire(
    rule: QueueRule,
    waitMs: number,
    options: AcquireOptions,
  ): Promise<HeldLock | undefined> {
    const { maxWaiting } = this.#options;
    const times = this.times(options);
    const metadata = options.metadata ?? "";
    checkMetadata(metadata, 0);
    const mayWait = waitMs > 0;
    if (this.#waiting >= maxWaiting) {
      throw new LockError("overloaded", `${maxWaiting} callers wait for locks already`);
    }
    this.#waiting++;
    // Who would not wait is given the time that an answer may take.
    const limitMs = mayWait ? waitMs : Infinity;
    using giveUp = this.giveUp(rule.queue, limitMs, options.signal);
    try {
      giveUp.throwIfEnded();
      const wanted = { ...rule, metadata, mayWait };
      return await this.#acquire(wanted, times, giveUp, options.session);
    } finally {
      this.#waiting--;
    }
  }

  giveUp(name: string, waitMs: number, signal: AbortSignal | undefined): GiveUp {
    const shared = signal && sharedSignal(signal);
    return new GiveUp(this.env.clock, name, waitMs, shared, this.stopping);
  }

  times(options: Pick<AcquireOptions, "ttlMs" | "lockDelayMs">): SessionTimes {
    const { ttlMs, lockDelayMs, maxClockDrift } = this.#options;
    return {
      ttlMs: options.ttlMs ?? ttlMs,
      lockDelayMs: options.lockDelayMs ?? lockDelayMs,
      maxClockDrift,
    };
  }

  async #acquire(
    wanted: Wanted,
    times: SessionTimes,
    giveUp: GiveUp,
    chosen: AcquireOptions["session"],
  ): Promise<HeldLock | undefined> {
    for (;;) {
      const session = chosen
        ? checkedSession(chosen)
        : await this.#sessions.get(times, wanted.queue, giveUp, wanted.mayWait);
      const acquisition = new Acquisition(session, wanted, giveUp);
      const end = await acquisition.run();
      switch (end.kind) {
        case "admitted": {
          // However good the answer: whose session is over by now holds nothing.
          if (!session.isAlive()) break;
          const hold = new Hold(acquisition, end).handle();
          if (!giveUp.aborted) return hold;
          throw await afterLeaving(session, hold.release(), giveUp.reason);
        }
        case "busy":
          await session.left(acquisition.leaving, this.env.requestTimeoutMs);
          return undefined;
        case "given-up":
          throw await afterLeaving(session, acquisition.leaving, giveUp.reason);
        case "unanswered":
          throw await afterLeaving(session, acquisition.leaving, giveUp.failure);
        case "gone":
        case "refused":
        case "session-ended":
        // its place is lost: at the end of the queue again, under another session if need be
      }
    }
  }
}

/** Milliseconds that whoever gives up waits at most for the store to take it out of the queue. */
const LEAVING_MS = 500;

/** The error to throw, which says so when the caller may still be in others' way. */
async function afterLeaving(
  session: DrivenSession,
  leaving: Promise<void>,
  error: unknown,
): Promise<unknown> {
  try {
    await session.left(leaving, LEAVING_MS);
    return error;
  } catch (unconfirmed) {
    const { mayBlockMs } = unconfirmed as LockError;
    return Object.assign(error as LockError, { mayBlockMs });
  }
}

function checkedSession(session: object): DrivenSession {
  if (!(session instanceof DrivenSession)) {
    throw new LockError("invalid-option", "session must be one of openSession");
  }
  if (session.isAlive()) return session;
  throw new LockError("session-expired", `session ${session.id} has ended`);
}
