import { type Clock, pause } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { inScopeOf } from "@quorate/runtime/tracing/internal";
import { LockError } from "../lock-error.ts";
import type { DrivenSession } from "../session/driven-session.ts";
import type { HeldLock } from "./held-lock.ts";
import type { Hold } from "./hold.ts";
import { type LockKind, type Scoped, traceHold } from "./lock-operations.ts";

/** Time that a body gets to return after `stop` has aborted its signal. */
const ABORT_GRACE_MS = 1_000;

/** A call of `run`, from the start of its wait to the end of its release. */
interface Run {
  /** Empty unless the body is executing. */
  holds: readonly Hold[];
}

/** The locks of a run, and the handle that its body receives. */
interface Acquired<Held> {
  readonly holds: readonly Hold[];
  readonly held: Held;
}

/** Tracks the `run` calls in progress, so that `stop` never releases a lock under its body. */
export class ActiveRuns {
  readonly #clock: Clock;
  readonly #runs = new Set<Run>();
  readonly #onFinish = new Set<() => void>();
  #isDraining = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#runs.size === 0;
  }

  /** See `Lock.run`. */
  async run<Held extends Pick<HeldLock, "isValid" | "signal" | "release"> & AsyncDisposable, R>(
    kind: LockKind,
    acquire: () => Promise<Acquired<Held>>,
    body: (held: Held) => Promise<R> | R,
  ): Promise<R> {
    const run: Run = { holds: [] };
    let held: Held | undefined;
    let operation: Scoped | undefined;
    // A call during the drain never gets its lock. Tracking it would let a retry loop hold up the
    // drain.
    if (!this.#isDraining) this.#runs.add(run);
    try {
      ({ holds: run.holds, held } = await acquire());
      operation = traceHold(kind, run.holds);
      const result = await (operation
        ? inScopeOf(operation, body.bind(undefined, held))
        : body(held));
      // The body may release the lock itself, which aborts the signal without a `LockError`.
      if (!held.isValid && held.signal.reason instanceof LockError) throw held.signal.reason;
      return result;
    } catch (error) {
      if (operation) operation.error ??= error;
      run.holds = [];
      // Work that the failed body has started may still run, so this aborts the signal.
      await held?.release().catch(() => {});
      throw error;
    } finally {
      run.holds = [];
      await held?.[Symbol.asyncDispose]();
      this.#runs.delete(run);
      for (const listener of this.#onFinish) listener();
    }
  }

  /** Waits up to `timeoutMs` for all runs, then aborts the remaining bodies and waits for them. */
  async drain(timeoutMs: number): Promise<void> {
    this.#isDraining = true;
    const drained = this.#until(() => this.isEmpty);
    await pause(this.#clock, timeoutMs, [], drained);
    const reason = `it was revoked by stop() after drainTimeoutMs (${timeoutMs} ms)`;
    for (const hold of this.#holds) hold.lose("revoked", reason);
    await pause(this.#clock, ABORT_GRACE_MS, [], drained);
  }

  /**
   * Closes the session now if no body is executing in it. Otherwise stops renewing it, so that the
   * process can exit, and closes it in the background when those bodies have returned.
   */
  async closeSession(session: DrivenSession): Promise<void> {
    const running = (): Hold | undefined => this.#holds.find((hold) => hold.session === session);
    const hold = running();
    if (!hold) return session.close();
    session.abandon();
    void this.#until(() => !running()).then(() => session.close());
    emitWarning(
      "QUORATE_LOCK_STILL_RUNNING",
      `the body of lock "${hold.handle.name}" is still running after stop() aborted its signal. ` +
        "The lock stays taken until the body returns or the session expires.",
      { lock: hold.handle.name, session: session.id },
    );
  }

  get #holds(): readonly Hold[] {
    return [...this.#runs].flatMap(({ holds }) => holds);
  }

  #until(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (!condition()) return;
        this.#onFinish.delete(check);
        resolve();
      };
      this.#onFinish.add(check);
      check();
    });
  }
}
