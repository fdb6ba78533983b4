import { Backoff, type Timer } from "@quorate/runtime";
import { emitWarning, Listeners, tryToLog } from "@quorate/runtime/internal";
import { is } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { Canceller, NOT_NEEDED, pause } from "../cancellation.ts";
import type { SessionCore, SessionEffect, SessionTimes } from "../core/session-core.ts";
import { SessionPlaces } from "../core/session-places.ts";
import type { LockEnv } from "../lock-env.ts";
import type { LockError, LossCause } from "../lock-error.ts";
import { validate } from "../options.ts";
import { request, requestStore, STORE_BACKOFF, StoreBug, timeoutError } from "../request.ts";
import type { ContenderKey, Departure, Role, StoreCall } from "../store/coordination-store.ts";
import type { LockSession, SessionEvent } from "./lock-session.ts";

/** A waiter or holder that depends on a session. */
export interface SessionMember {
  sessionEnded(cause: LossCause): void;
  /** @param missing IDs of the contenders that joined but are no longer in the store. */
  sessionRenewed?(missing: ReadonlySet<string>): void;
}

/** Runs a `SessionCore`: sends its renewals, and notifies its members when it ends. */
export class DrivenSession implements LockSession {
  readonly id: string;
  readonly env: LockEnv;
  readonly #core: SessionCore;
  readonly #listeners = new Listeners<[event: SessionEvent]>();
  readonly #members = new Set<SessionMember>();
  readonly #places: SessionPlaces;
  /** The listeners of `onLeft`, by contender ID. */
  readonly #onLeft = new Map<string, () => void>();
  /** Cancels the session's pending requests when it ends. */
  readonly #ended = new Canceller();
  /** The session closes itself after this long without a place. */
  readonly #maxIdleMs: number;
  #idleSinceMs: number;
  #timer: Timer | undefined;
  #isClosed = false;
  #closing: Promise<void> | undefined;
  #hasWarned = false;

  constructor(id: string, core: SessionCore, env: LockEnv, maxIdleMs: number) {
    this.id = id;
    this.env = env;
    this.#core = core;
    this.#places = new SessionPlaces(id);
    this.#maxIdleMs = maxIdleMs;
    this.#idleSinceMs = env.clock.now();
    this.#tick();
  }

  get state(): "safe" | "jeopardy" | "ended" {
    return this.#isClosed ? "ended" : this.#core.state;
  }

  get times(): SessionTimes {
    return this.#core.times;
  }

  get validUntil(): number {
    return this.#core.validUntilMs;
  }

  /** Number of places that were left without a token, whose later joins the store must refuse. */
  get retiredPlaces(): number {
    return this.#places.retired;
  }

  onEvent(listener: (event: SessionEvent) => void): () => void {
    validate.argument("listener", listener, is.function);
    return this.#listeners.add(listener);
  }

  addMember(member: SessionMember): void {
    this.#members.add(member);
  }

  removeMember(member: SessionMember): void {
    this.#members.delete(member);
  }

  /** Checks the clock first, because timers fire late in a process that was paused. */
  isAlive(): boolean {
    if (this.env.clock.now() >= this.#core.nextMs) this.#tick();
    return this.state !== "ended";
  }

  /** Called when the store reports that the session does not exist. */
  refused(): void {
    this.#perform(this.#core.refused());
  }

  takePlace(queue: string, role: Role): ContenderKey {
    this.#timer?.setKeepsAlive?.(true);
    return this.#places.take(queue, role);
  }

  /** Gives back a place that has definitely not joined. */
  returnPlace(place: ContenderKey): void {
    this.#places.left(place, false);
    this.#placesFreed();
  }

  /** Called when the store has acknowledged the join of a place. */
  joined(place: ContenderKey): void {
    this.#places.joined(place);
  }

  /**
   * Removes a contender from its queue. Retries until the store confirms or the session ends,
   * because the contender would block others for as long as the session is renewed.
   *
   * Resolves to `undefined` at that point. If the store has a programming error, it resolves
   * immediately to that error, and the retries continue in the background.
   */
  leave(place: ContenderKey, token: bigint | undefined): Promise<StoreBug | undefined> {
    const send = (call: StoreCall): Promise<void> => this.env.store.leave(place, token, call);
    return new Promise((resolve) => void this.#retryLeave([{ place, token }], send, resolve));
  }

  /** Same as `leave` for any number of contenders, in one request if the store supports that. */
  async leaveAll(departures: readonly Departure[]): Promise<StoreBug | undefined> {
    const { store } = this.env;
    if (store.leaveAll && departures.length > 1) {
      const send = (call: StoreCall): Promise<void> => store.leaveAll!(departures, call);
      return new Promise((resolve) => void this.#retryLeave(departures, send, resolve));
    }
    const bugs = await Promise.all(departures.map(({ place, token }) => this.leave(place, token)));
    return bugs.find((bug) => bug !== undefined);
  }

  /**
   * Calls `listener` when the store confirms that this process removed the contender. Returns false
   * instead if the session has no such contender. A later listener replaces an earlier one.
   */
  onLeft(id: string, listener: () => void): boolean {
    if (!this.#places.has(id)) return false;
    this.#onLeft.set(id, listener);
    return true;
  }

  /**
   * Waits up to `timeoutMs` for the result of `leave`.
   *
   * @throws {LockError} `unreachable` or `refused`, with `mayBlockMs`.
   */
  confirmLeave(leaving: Promise<StoreBug | undefined>, timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (error: LockError | undefined): void => {
        timer.cancel();
        if (error) reject(Object.assign(error, { mayBlockMs: this.#core.grantedMs }));
        else resolve();
      };
      const timer = this.env.clock.setTimer(timeoutMs, () =>
        settle(timeoutError(timeoutMs, this.env.store)),
      );
      void leaving.then(settle);
    });
  }

  /** Ends the session locally only. Its locks stay taken in the store until it expires there. */
  abandon(): void {
    if (this.state === "ended") return;
    this.#isClosed = true;
    this.#end("revoked");
  }

  close(): Promise<void> {
    if (this.#core.state === "ended") return Promise.resolve();
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    const { store, clock, requestTimeoutMs } = this.env;
    this.abandon();
    try {
      await request(clock, requestTimeoutMs, undefined, (call) =>
        store.closeSession(this.id, call),
      );
    } catch {
      // The session is no longer renewed, so the store will expire it.
    }
  }

  async #retryLeave(
    departures: readonly Departure[],
    send: (call: StoreCall) => Promise<void>,
    report: (bug: StoreBug | undefined) => void,
  ): Promise<void> {
    const { clock, random, onRetry, limits } = this.env;
    const ended = this.#ended;
    let backoff: Backoff | undefined;
    while (!ended.aborted) {
      try {
        await limits.leave.run(ended, () => requestStore(this.env, ended, send));
        for (const { place, token } of departures) {
          this.#places.left(place, token === undefined);
          this.#onLeft.get(place.id)?.();
          this.#onLeft.delete(place.id);
        }
        this.#placesFreed();
        break;
      } catch (error) {
        if (error instanceof StoreBug) report(error);
        if (error !== NOT_NEEDED) onRetry(error as LockError, departures[0]!.place.queue);
        backoff ??= new Backoff(STORE_BACKOFF, random);
        await pause(clock, backoff.next(), ended).catch(() => {});
      }
    }
    report(undefined);
  }

  #placesFreed(): void {
    this.#idleSinceMs = this.env.clock.now();
    this.#timer?.setKeepsAlive?.(this.#isNeeded);
  }

  #tick(): void {
    if (this.state === "ended") return;
    // Any caller can trigger a tick, but the renewals serve all of them.
    outsideTraces(() => {
      this.#perform(this.#core.tick(this.env.clock.now()));
      this.#setTimer();
    });
  }

  #setTimer(): void {
    this.#timer?.cancel();
    if (this.state === "ended") return;
    const delayMs = Math.max(0, this.#core.nextMs - this.env.clock.now());
    this.#timer = this.env.clock.setTimer(delayMs, () => this.#tick());
    this.#timer.setKeepsAlive?.(this.#isNeeded);
  }

  /**
   * Whether the session keeps the process alive. One without an idle limit always does, until its
   * user closes it.
   */
  get #isNeeded(): boolean {
    return this.#places.inUse > 0 || this.#maxIdleMs === Infinity;
  }

  #perform(effects: readonly SessionEffect[]): void {
    for (const effect of effects) {
      if (effect === "renew") void this.#renew();
      else if (effect === "ended") this.#end(this.#core.cause);
      else this.#emit({ kind: effect });
    }
  }

  async #renew(): Promise<void> {
    const { store, clock, limits } = this.env;
    const sentAtMs = clock.now();
    if (this.#isIdle(sentAtMs)) return this.close();
    for (const limit of Object.values(limits)) limit.throttle(this);
    // A response after the deadline could not save the session.
    const timeoutMs = this.#core.validUntilMs - sentAtMs;
    // Taken before the request, because the response need not include a later join.
    const expected = this.#places.joinedIds();
    try {
      const renewal = await request(clock, timeoutMs, this.#ended, (call) =>
        store.keepAlive(this.id, call),
      );
      this.#resumeRequests();
      if (renewal === "expired") return this.refused();
      this.#perform(this.#core.renewed(sentAtMs, renewal.ttlMs, clock.now()));
      // An asynchronous failover can lose a join (`missing`) or undo a leave (`orphans`).
      const { missing, orphans } = this.#places.reconcile(expected, renewal.contenders);
      for (const orphan of orphans) void this.leave(orphan, undefined);
      for (const member of this.#members) member.sessionRenewed?.(missing);
    } catch (error) {
      this.#core.failed(clock.now());
      if (error instanceof StoreBug) this.#warnOnce(error);
    }
    this.#setTimer();
  }

  /** Reports a store bug as a process warning, because a renewal has no caller to throw to. */
  #warnOnce(bug: StoreBug): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    emitWarning("QUORATE_LOCK_RENEWAL", `cannot renew lock session ${this.id}: ${bug.message}`, {
      session: this.id,
      err: bug,
    });
  }

  #resumeRequests(): void {
    for (const limit of Object.values(this.env.limits)) limit.resume(this);
  }

  #isIdle(nowMs: number): boolean {
    return this.#places.inUse === 0 && nowMs - this.#idleSinceMs >= this.#maxIdleMs;
  }

  #end(cause: LossCause): void {
    this.#timer?.cancel();
    this.#resumeRequests();
    if (cause !== "revoked") this.#emit({ kind: "expired", cause });
    if (cause !== "revoked" && this.#places.inUse > 0) this.#logLoss(cause);
    for (const member of Array.from(this.#members)) member.sessionEnded(cause);
    this.#members.clear();
    this.#ended.abort(NOT_NEEDED);
  }

  /** Without a logger this is not a process warning, because each holder's signal reports it. */
  #logLoss(cause: LossCause): void {
    const message = `lock session ${this.id} has ended (${cause}), and any locks that it held are lost`;
    tryToLog("error", "QUORATE_LOCK_SESSION_LOST", message, { session: this.id, cause });
  }

  #emit(event: SessionEvent): void {
    try {
      this.#listeners.emit(event);
    } catch (error) {
      // A listener's exception must not stop renewals, or keep holders from learning of a loss.
      queueMicrotask(() => {
        throw error;
      });
    }
  }
}
