import { Backoff } from "@quorate/runtime";
import { Canceller, NOT_NEEDED, pause, toAbortSignal } from "../cancellation.ts";
import type { Admitted } from "../core/acquisition-core.ts";
import { NO_BLOCKERS } from "../core/admission.ts";
import { LockError, LockLost, type LossCause } from "../lock-error.ts";
import { requestStore, STORE_BACKOFF, type StoreBug, watch } from "../request.ts";
import type { DrivenSession, SessionMember } from "../session/driven-session.ts";
import type { ContenderKey, Departure, Role } from "../store/coordination-store.ts";
import type { HeldLock } from "./held-lock.ts";

const LOSS_REASONS: Readonly<Record<LossCause, string>> = {
  expired: "the store expired its session",
  revoked: "it was revoked by forceRelease(), stop() or close()",
  unreachable: "no renewal was acknowledged in time",
};

/** A loss that is noticed later than this after the deadline is attributed to a blocked process. */
const MAX_TIMER_DELAY_MS = 100;

/** A lock that this process holds. All handles of the lock share it. */
export class Hold implements SessionMember {
  readonly admitted: Admitted;
  readonly session: DrivenSession;
  readonly place: ContenderKey;
  /** The handle for the caller that acquired the lock. */
  readonly handle: HeldLock = new Handle(this);
  /** Whether the end of an `await using` block aborts the signal, as it must for a leader. */
  abortsAtDisposal = false;
  /** Aborts when the lock is released or lost. */
  readonly #ended = new Canceller();
  /** Created on first use, because most holders never read `signal`. */
  #controller: AbortController | undefined;
  #loss: LockLost | undefined;
  /** Set if the hold has ended because its work had finished. The signal then never aborts. */
  #isFinished = false;
  readonly #acquiredAtMs: number;
  #endedAtMs = 0;
  #openHandles = 1;
  /** Whether the contender's removal was requested. A lock can be lost without that. */
  #hasLeft = false;
  #isWatching = false;

  constructor(session: DrivenSession, place: ContenderKey, admitted: Admitted) {
    this.admitted = admitted;
    this.session = session;
    this.place = place;
    this.#acquiredAtMs = session.env.clock.now();
    session.env.meter.acquired++;
    session.addMember(this);
  }

  /** Releases locks that have no other handle. Those of one session leave together. */
  static async releaseAll(
    holds: readonly Hold[],
    isFinished: boolean,
    timeoutMs?: number,
  ): Promise<void> {
    const sessions = [...new Set(holds.map(({ session }) => session))];
    const release = (session: DrivenSession): Promise<void> => {
      const own = holds.filter((hold) => hold.session === session && !hold.#hasLeft);
      // Departing comes first, because a listener of a signal may release the locks again.
      const departures = own.map((hold) => hold.#depart());
      for (const hold of own) hold.#end(isFinished);
      const leaving = session.leaveAll(departures);
      return session.confirmLeave(leaving, timeoutMs ?? session.env.requestTimeoutMs);
    };
    await Promise.all(sessions.filter((session) => session.isAlive()).map(release));
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#ended.aborted) this.#abortSignal();
    return this.#controller.signal;
  }

  get validUntil(): number {
    return this.#ended.aborted ? this.#endedAtMs : this.session.validUntil;
  }

  get isValid(): boolean {
    return !this.#ended.aborted && this.session.isAlive();
  }

  /** Calls `listener` once, when the lock is released or lost, or now if it already is. */
  onEnded(listener: (isLost: boolean) => void): void {
    const notify = (): void => listener(this.#loss !== undefined);
    if (this.#ended.aborted) notify();
    else this.#ended.addEventListener("abort", notify);
  }

  reenter(): HeldLock {
    this.#throwUnlessHeld();
    this.#openHandles++;
    return new Handle(this);
  }

  async check(): Promise<void> {
    this.#throwUnlessHeld();
    const { env } = this.session;
    try {
      const standing = await requestStore(env, this.#ended, (call) =>
        env.store.standing(this.place, NO_BLOCKERS, call),
      );
      if (standing === "gone") this.#removed();
    } finally {
      // The lock may have expired or been released while the request was in flight.
      this.#throwUnlessHeld();
    }
  }

  /** Releases one handle. The last one releases the lock. */
  releaseHandle(isFinished: boolean): Promise<void> | undefined {
    if (--this.#openHandles > 0 || this.#hasLeft || !this.session.isAlive()) return undefined;
    this.#end(isFinished);
    return this.session.confirmLeave(this.#leave(), this.session.env.requestTimeoutMs);
  }

  /** Marks the lock as lost and aborts its signal. The contender stays in the queue. */
  lose(cause: LossCause, reason: string = this.#describeLoss(cause)): void {
    if (this.#ended.aborted) return;
    this.#loss = new LockLost(cause, `lock "${this.place.queue}" was lost: ${reason}`);
    this.#end(false);
  }

  /** Aborts the signal, although the lock stays held. */
  interrupt(reason: Error): void {
    (this.#controller ??= new AbortController()).abort(reason);
  }

  sessionEnded(cause: LossCause): void {
    this.lose(cause);
  }

  /** Watching starts at the first renewal, so a lock that is held briefly costs no watch. */
  sessionRenewed(missing: ReadonlySet<string>): void {
    if (missing.has(this.place.id)) return this.#removed();
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#watchForRevocation().catch(() => {}); // Rejects when the hold ends.
  }

  #describeLoss(cause: LossCause): string {
    const { caveat } = this.session.env.store.guarantees;
    if (cause === "expired" && caveat) return `${LOSS_REASONS[cause]}. ${caveat}`;
    const lateMs = Math.round(this.session.env.clock.now() - this.session.validUntil);
    if (cause !== "unreachable" || lateMs <= MAX_TIMER_DELAY_MS) return LOSS_REASONS[cause];
    return (
      `${LOSS_REASONS[cause]}, and this process was blocked or paused until ${lateMs} ms after ` +
      "the deadline. Move synchronous work off the event loop, or raise ttlMs"
    );
  }

  async #watchForRevocation(): Promise<void> {
    const { store, clock, random } = this.session.env;
    const { queue } = this.place;
    const backoff = new Backoff(STORE_BACKOFF, random);
    const call = { signal: toAbortSignal(this.#ended) };
    while (!this.#ended.aborted) {
      await watch(() => store.whenGone(queue, this.admitted.ref, call)).catch(() => {});
      if (this.isValid) await this.check().catch(() => {});
      await pause(clock, backoff.next(), this.#ended);
    }
  }

  /** Handles a contender that is no longer in the store, although its session is. */
  #removed(): void {
    if (this.#ended.aborted) return;
    this.lose("revoked");
    void this.#leave(); // Frees the place, so that the session can become idle.
  }

  #leave(): Promise<StoreBug | undefined> {
    return this.session.leave(this.place, this.#depart().token);
  }

  #depart(): Departure {
    const { token, hasUnknownJoin } = this.admitted;
    this.#hasLeft = true;
    // A failed join may still arrive. Leaving without a token makes the store refuse it.
    return { place: this.place, token: hasUnknownJoin ? undefined : token };
  }

  #end(isFinished: boolean): void {
    if (this.#ended.aborted) return;
    this.#isFinished = isFinished;
    this.#endedAtMs = Math.min(this.session.env.clock.now(), this.session.validUntil);
    const { meter } = this.session.env;
    meter.holds.record(this.#endedAtMs - this.#acquiredAtMs);
    if (this.#loss) meter.lost++;
    this.session.removeMember(this);
    this.#ended.abort(NOT_NEEDED);
    this.#abortSignal();
  }

  #abortSignal(): void {
    if (this.#isFinished || !this.#controller || this.#controller.signal.aborted) return;
    this.#controller.abort(
      this.#loss ?? new DOMException(`lock "${this.place.queue}" was released`, "AbortError"),
    );
  }

  #throwUnlessHeld(): void {
    if (this.isValid) return;
    const { queue } = this.place;
    throw this.#loss ?? new LockError("invalid-option", `lock "${queue}" was already released`);
  }
}

/** One reference to a hold. Every `HeldLock` of this package is one. */
export class Handle implements HeldLock {
  readonly #hold: Hold;
  #isReleased = false;

  constructor(hold: Hold) {
    this.#hold = hold;
  }

  static placeOf(held: HeldLock): ContenderKey {
    return Handle.holdOf(held).place;
  }

  static holdOf(held: HeldLock): Hold {
    return (held as Handle).#hold;
  }

  get name(): string {
    return this.#hold.place.queue;
  }

  get token(): bigint {
    return this.#hold.admitted.token;
  }

  get role(): Role {
    return this.#hold.place.role;
  }

  get ref(): string {
    return this.#hold.admitted.ref;
  }

  get alongside(): readonly string[] {
    return this.#hold.admitted.alongside;
  }

  get signal(): AbortSignal {
    return this.#hold.signal;
  }

  get validUntil(): number {
    return this.#hold.validUntil;
  }

  get isValid(): boolean {
    return !this.#isReleased && this.#hold.isValid;
  }

  check(): Promise<void> {
    return this.#hold.check();
  }

  reenter(): HeldLock {
    return this.#hold.reenter();
  }

  release(): Promise<void> {
    return this.#release(false);
  }

  [Symbol.asyncDispose](): Promise<void> {
    // A failed release is retried in the background, and must not hide the block's own error.
    return this.#release(!this.#hold.abortsAtDisposal).catch(() => {});
  }

  async #release(isFinished: boolean): Promise<void> {
    if (this.#isReleased) return;
    this.#isReleased = true;
    await this.#hold.releaseHandle(isFinished);
  }
}
