import { Backoff } from "@quorate/runtime";
import { inScopeOf } from "@quorate/runtime/tracing/internal";
import { Canceller, NOT_NEEDED, pause } from "../cancellation.ts";
import {
  AcquisitionCore,
  type AcquisitionEffect,
  type AcquisitionResult,
} from "../core/acquisition-core.ts";
import { blockersOf } from "../core/admission.ts";
import type { Demand } from "../core/tries.ts";
import {
  asLockError,
  requestStore,
  REWATCH_DELAY_MS,
  STORE_BACKOFF,
  type StoreBug,
  watch,
} from "../request.ts";
import type { DrivenSession, SessionMember } from "../session/driven-session.ts";
import type { ContenderKey, StoreCall } from "../store/coordination-store.ts";
import type { LockKind } from "./lock-operations.ts";
import type { PermitWatchers } from "./permit-watcher.ts";
import type { Wait } from "./wait.ts";

/** A caller's request for a lock. */
export interface LockRequest extends Demand {
  readonly kind: LockKind;
  readonly queue: string;
  readonly waitMs: number;
}

/**
 * A place, which is the queue, session and ID that a caller chooses before it joins. It was taken
 * from `session`, and may already have joined.
 */
export interface SessionPlace {
  readonly session: DrivenSession;
  readonly place: ContenderKey;
}

/** Runs an `AcquisitionCore`: one wait for a lock in one session. */
export class Acquisition implements SessionMember {
  readonly place: ContenderKey;
  /** After an unsuccessful attempt, the pending removal of the contender. */
  leaving: Promise<StoreBug | undefined> = NOTHING_TO_LEAVE;
  readonly #session: DrivenSession;
  readonly #request: LockRequest;
  readonly #wait: Wait;
  readonly #watchers: PermitWatchers;
  readonly #core: AcquisitionCore;
  /** Cancels pending requests and watches when the attempt finishes. */
  readonly #finished = new Canceller();
  readonly #cancel = (): void => this.#perform(this.#core.cancel());
  #backoff: Backoff | undefined;
  #resolve: ((result: AcquisitionResult) => void) | undefined;

  constructor(
    { session, place }: SessionPlace,
    wanted: LockRequest,
    wait: Wait,
    watchers: PermitWatchers,
  ) {
    this.place = place;
    this.#session = session;
    this.#request = wanted;
    this.#wait = wait;
    this.#watchers = watchers;
    this.#core = new AcquisitionCore(wanted.totalPermits > 1);
  }

  /** Never rejects. Resolves immediately when the wait is aborted. */
  run(): Promise<AcquisitionResult> {
    return new Promise((resolve) => {
      this.#resolve = resolve;
      this.#wait.addEventListener("abort", this.#cancel);
      this.#session.addMember(this);
      if (this.#wait.aborted) this.#cancel();
      else if (this.#session.state === "ended") this.sessionEnded();
      else this.#perform(this.#core.start());
    });
  }

  sessionEnded(): void {
    this.#perform(this.#core.sessionEnded());
  }

  sessionRenewed(missing: ReadonlySet<string>): void {
    if (missing.has(this.place.id)) this.#perform(this.#core.lost("gone"));
  }

  #perform(effects: readonly AcquisitionEffect[]): void {
    for (const effect of effects) this.#performOne(effect);
  }

  #performOne(effect: AcquisitionEffect): void {
    switch (effect.kind) {
      case "join":
        return void this.#join();
      case "read":
        return void this.#read();
      case "backoff":
        return this.#retryLater();
      case "watch":
        return void this.#watch(effect.ref);
      case "await-permits":
        return this.#awaitPermits(effect.token, effect.alongside);
      case "leave":
        return this.#leave(effect.token);
      case "finish":
        return this.#finish(effect.result);
    }
  }

  /**
   * Sends the leave in the caller's trace. The event that causes it may be in another trace, such
   * as that of the code that aborted the signal.
   */
  #leave(token: bigint | undefined): void {
    this.leaving = inScopeOf(this.#wait.operation, () => this.#session.leave(this.place, token));
  }

  #finish(result: AcquisitionResult): void {
    this.#wait.removeEventListener("abort", this.#cancel);
    this.#session.removeMember(this);
    if (result.kind === "refused") this.#session.refused();
    this.#resolve?.(result);
    this.#finished.abort(NOT_NEEDED);
  }

  async #join(): Promise<void> {
    const { store } = this.#session.env;
    const { queue, sessionId, id, role } = this.place;
    const { metadata, totalPermits } = this.#request;
    const plain = { queue, sessionId, id, role, metadata, blockers: blockersOf(role) };
    const joining = totalPermits > 1 ? { ...plain, totalPermits } : plain;
    try {
      const standing = await this.#send("join", (call) => store.join(joining, call));
      if (standing === "refused") return this.#succeeded(this.#core.lost("refused"));
      this.#session.joined(this.place);
      this.#succeeded(this.#core.joined(standing));
    } catch (error) {
      this.#failed(error);
    }
  }

  async #read(): Promise<void> {
    const { store } = this.#session.env;
    const { place } = this;
    const blockers = blockersOf(place.role);
    try {
      const standing = await this.#send("read", (call) => store.standing(place, blockers, call));
      this.#succeeded(
        standing === "gone" ? this.#core.lost("gone") : this.#core.standing(standing.ahead),
      );
    } catch (error) {
      this.#failed(error);
    }
  }

  #send<T>(kind: "join" | "read", call: (call: StoreCall) => Promise<T>): Promise<T> {
    const { env } = this.#session;
    return env.limits[kind].run(this.#finished, () => requestStore(env, this.#finished, call));
  }

  #succeeded(effects: readonly AcquisitionEffect[]): void {
    this.#backoff?.reset();
    this.#wait.responded();
    this.#perform(effects);
  }

  #failed(error: unknown): void {
    if (this.#core.isFinished) return;
    const failure = asLockError(error);
    this.#wait.failure = failure;
    const effects = this.#core.failed(failure.code === "unreachable");
    if (effects[0]?.kind === "backoff") this.#session.env.onRetry(failure, this.#request.queue);
    this.#perform(effects);
  }

  #retryLater(): void {
    const { clock, random } = this.#session.env;
    this.#backoff ??= new Backoff(STORE_BACKOFF, random);
    pause(clock, this.#backoff.next(), this.#finished).then(
      () => this.#perform(this.#core.retry()),
      () => {},
    );
  }

  async #watch(ref: string): Promise<void> {
    const { store, clock } = this.#session.env;
    const controller = new AbortController();
    const abort = (): void => controller.abort(NOT_NEEDED);
    this.#finished.addEventListener("abort", abort);
    try {
      const call = { signal: controller.signal };
      const result = await watch(() => store.whenGone(this.#request.queue, ref, call));
      if (result === "failed") await pause(clock, REWATCH_DELAY_MS, this.#finished);
      this.#perform(this.#core.woken());
    } catch (error) {
      this.#failed(error);
    } finally {
      this.#finished.removeEventListener("abort", abort);
    }
  }

  #awaitPermits(token: bigint, alongside: readonly string[] | undefined): void {
    const { queue, totalPermits } = this.#request;
    // `alongside` is set if the join has already admitted this caller. If other local callers are
    // still with the watcher, it goes there anyway, so that one process's callers start in order.
    if (alongside && !this.#watchers.hasWaiters(queue, totalPermits)) {
      return this.#perform(this.#core.permitsDecided({ alongside }));
    }
    const remove = this.#watchers.get(queue, totalPermits).add({
      session: this.#session,
      place: this.place,
      token,
      wait: this.#wait,
      decide: (verdict) => this.#perform(this.#core.permitsDecided(verdict)),
    });
    this.#finished.addEventListener("abort", remove);
  }
}

const NOTHING_TO_LEAVE = Promise.resolve(undefined);
