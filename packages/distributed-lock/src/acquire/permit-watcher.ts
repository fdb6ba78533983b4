/**
 * Waiting for a semaphore. A contender holds its permits once they and the permits of all
 * contenders ahead fit into the total, so the departure of any contender ahead can admit it.
 *
 * If each waiter watched all of those, the cost would be waiters times permits. Instead, all
 * waiters of one process share a watcher. It watches each contender once, and one read of the front
 * of the queue decides for all of them. Only the first local waiter determines what is watched,
 * because the others cannot be admitted before it.
 */
import { Backoff, type Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { Canceller, NOT_NEEDED, pause } from "../cancellation.ts";
import type { PermitVerdict } from "../core/acquisition-core.ts";
import { countPermitHolders } from "../core/admission.ts";
import type { LockEnv } from "../lock-env.ts";
import type { LockError } from "../lock-error.ts";
import { asLockError, requestStore, REWATCH_DELAY_MS, STORE_BACKOFF, watch } from "../request.ts";
import type { DrivenSession } from "../session/driven-session.ts";
import type { Contender, ContenderKey, StoreCall } from "../store/coordination-store.ts";
import type { Wait } from "./wait.ts";

/** A local contender that has joined a semaphore's queue. */
export interface PermitWaiter {
  readonly session: DrivenSession;
  readonly place: ContenderKey;
  readonly token: bigint;
  readonly wait: Pick<Wait, "failure">;
  /** Called at most once. The waiter must remove itself from the watcher during the call. */
  readonly decide: (verdict: PermitVerdict) => void;
}

/**
 * Time for which a watcher without waiters retains its watches. Without it, a process with one
 * waiter at a time would watch every holder again for each acquisition. The watches keep
 * the process alive, so this also delays its exit.
 */
const MAX_IDLE_MS = 500;

/**
 * Time after which a contender of the waiter's own session is also watched in the store. Its release
 * is known without a watch, so this only delays the reaction to `forceRelease`.
 */
const OWN_WATCH_DELAY_MS = 250;

/** The watchers of one `Locks`, one for each semaphore in use. */
export class PermitWatchers {
  readonly #env: LockEnv;
  readonly #watchers = new Map<string, PermitWatcher>();

  constructor(env: LockEnv) {
    this.#env = env;
  }

  get(queue: string, total: number): PermitWatcher {
    const key = `${total}/${queue}`;
    return this.#watchers.getOrInsertComputed(
      key,
      () => new PermitWatcher(this.#env, queue, total, () => this.#watchers.delete(key)),
    );
  }

  hasWaiters(queue: string, total: number): boolean {
    return this.#watchers.get(`${total}/${queue}`)?.hasWaiters ?? false;
  }

  stop(): void {
    for (const watcher of this.#watchers.values()) watcher.close();
  }
}

class PermitWatcher {
  readonly #env: LockEnv;
  readonly #queue: string;
  readonly #total: number;
  readonly #closed = new Canceller();
  /** Keyed by contender ID, because a failover can make a store issue a `ref` again. */
  readonly #waiters = new Map<string, PermitWaiter>();
  /** The waiters in queue order. */
  readonly #line: PermitWaiter[] = [];
  /** The active watches in the store, by the `ref` of the watched contender. */
  readonly #watches = new Map<string, AbortController>();
  /** The contenders of this process that are not watched in the store yet. */
  readonly #delayedWatches = new Set<string>();
  /** The result of the last read. */
  #front: readonly Contender[] = [];
  /** The refs whose watches have ended since the last read started. */
  readonly #departed = new Set<string>();
  /** True if the queue may have changed since the last read started. */
  #isStale = false;
  #isRefreshing = false;
  /** Set while reads are failing. */
  #backoff: Backoff | undefined;
  #idleTimer: Timer | undefined;

  constructor(env: LockEnv, queue: string, total: number, onClose: () => void) {
    this.#env = env;
    this.#queue = queue;
    this.#total = total;
    this.#closed.addEventListener("abort", onClose);
  }

  get hasWaiters(): boolean {
    return this.#line.length > 0;
  }

  /** Adds a waiter, and returns a function that removes it. */
  add(waiter: PermitWaiter): () => void {
    this.#idleTimer?.cancel();
    this.#waiters.set(waiter.place.id, waiter);
    const index = this.#line.findLastIndex(({ token }) => token < waiter.token) + 1;
    this.#line.splice(index, 0, waiter);
    if (index === 0) this.#invalidate();
    return () => this.#remove(waiter);
  }

  close(): void {
    this.#idleTimer?.cancel();
    this.#closed.abort(NOT_NEEDED);
    for (const controller of this.#watches.values()) controller.abort(NOT_NEEDED);
  }

  #remove(waiter: PermitWaiter): void {
    this.#waiters.delete(waiter.place.id);
    const index = this.#line.indexOf(waiter);
    this.#line.splice(index, 1);
    if (index === 0) this.#invalidate();
    if (this.#waiters.size > 0) return;
    if (this.#watches.size === 0) this.close();
    else this.#idleTimer = this.#env.clock.setTimer(MAX_IDLE_MS, () => this.close());
  }

  #invalidate(): void {
    this.#isStale = true;
    if (!this.#isRefreshing) void outsideTraces(() => this.#refreshWhileStale());
  }

  /** At most one read is in flight. All changes during it are covered by the next one. */
  async #refreshWhileStale(): Promise<void> {
    this.#isRefreshing = true;
    await Promise.resolve(); // Lets the events of the current tick share the first read.
    while (this.#isStale && this.#waiters.size > 0 && !this.#closed.aborted) {
      try {
        await this.#refresh();
        this.#backoff = undefined;
      } catch (error) {
        await this.#handleFailure(asLockError(error));
      }
    }
    this.#isRefreshing = false;
  }

  async #refresh(): Promise<void> {
    const { store } = this.#env;
    this.#isStale = false;
    // There are at most `total` holders. One more entry usually includes the first waiter.
    const front = await this.#read((call) =>
      store.contenders(this.#queue, this.#total + 1, call, this.#takeKnown()),
    );
    this.#front = front;
    const refs = front.map(({ ref }) => ref);
    // Admitting the first waiter invalidates the watcher, but this read also covers its successor.
    const wasStale = this.#isStale;
    this.#admit(front, refs);
    this.#isStale = wasStale;
    const first = this.#line[0];
    if (!first) return;
    const index = front.findIndex(({ id }) => id === first.place.id);
    if (index === -1) return this.#locate(first);
    const nearest = front.slice(Math.max(0, index - this.#total), index);
    this.#watchAll(this.#withoutOwn(nearest, first.session));
  }

  /**
   * Returns the contenders of the last read that are probably still queued, so that the store need
   * not transfer them again. Those ahead of the first watched one are omitted, because they may
   * have left unnoticed.
   */
  #takeKnown(): readonly Contender[] {
    const remaining = this.#front.filter(({ ref }) => !this.#departed.has(ref));
    this.#departed.clear();
    const start = remaining.findIndex(({ ref }) => this.#isWatched(ref));
    return start === -1 ? [] : remaining.slice(start);
  }

  #isWatched(ref: string): boolean {
    return this.#watches.has(ref) || this.#delayedWatches.has(ref);
  }

  #onDeparture(ref: string): void {
    this.#departed.add(ref);
    this.#invalidate();
  }

  #admit(front: readonly Contender[], refs: readonly string[]): void {
    const holders = front.slice(0, countPermitHolders(front, this.#total));
    for (const [index, { id }] of holders.entries()) {
      this.#waiters.get(id)?.decide({ alongside: refs.slice(0, index).toReversed() });
    }
  }

  /**
   * Handles a first waiter that is not near the front. While the `total` nearest contenders ahead
   * are all present it cannot be admitted, so it watches those. A release therefore wakes at most
   * `total` processes, however many are waiting.
   */
  async #locate(waiter: PermitWaiter): Promise<void> {
    const blockers = { roles: "any", limit: this.#total } as const;
    const { store } = this.#env;
    const standing = await this.#read((call) => store.standing(waiter.place, blockers, call));
    if (this.#line[0] !== waiter) return; // The change has already invalidated the watcher.
    // With fewer than `total` ahead, the waiter has moved up, and the next read will include it.
    if (standing === "gone") waiter.decide("gone");
    else if (standing.ahead.length < this.#total) this.#invalidate();
    else this.#watchAll(standing.ahead);
  }

  async #read<T>(send: (call: StoreCall) => Promise<T>): Promise<T> {
    const response = await this.#env.limits.read.run(this.#closed, () =>
      requestStore(this.#env, this.#closed, send),
    );
    if (this.#backoff) for (const { wait } of this.#line) wait.failure = undefined;
    return response;
  }

  async #handleFailure(failure: LockError): Promise<void> {
    const { clock, random, onRetry } = this.#env;
    if (this.#closed.aborted) return;
    this.#fail(failure);
    if (this.#waiters.size === 0) return;
    onRetry(failure, this.#queue);
    this.#isStale = true;
    this.#backoff ??= new Backoff(STORE_BACKOFF, random);
    await pause(clock, this.#backoff.next(), this.#closed).catch(() => {});
  }

  /** Records a failure, and rejects the waiters if it is permanent. */
  #fail(failure: LockError): void {
    for (const waiter of this.#waiters.values()) {
      waiter.wait.failure = failure;
      if (failure.code !== "unreachable") waiter.decide("failed");
    }
  }

  /**
   * Follows the contenders of `session` locally, and returns the refs to watch in the store now.
   * The first contender is always returned, because the oldest holder is the likely target of
   * `forceRelease`, which only the store reports.
   */
  #withoutOwn(contenders: readonly Contender[], session: DrivenSession): readonly string[] {
    const others = contenders.slice(0, 1).map(({ ref }) => ref);
    const own: string[] = [];
    for (const { id, ref } of contenders.slice(1)) {
      if (this.#isWatched(ref)) continue;
      const isOwn = session.onLeft(id, () => {
        if (this.#delayedWatches.delete(ref)) this.#onDeparture(ref);
      });
      (isOwn ? own : others).push(ref);
    }
    if (own.length > 0) this.#watchLater(own);
    return others;
  }

  /** The watches start in the same tick, so that a store can check them with one request. */
  #watchLater(refs: readonly string[]): void {
    for (const ref of refs) this.#delayedWatches.add(ref);
    pause(this.#env.clock, OWN_WATCH_DELAY_MS, this.#closed).then(
      () => this.#watchAll(refs.filter((ref) => this.#delayedWatches.delete(ref))),
      () => {},
    );
  }

  #watchAll(refs: readonly string[]): void {
    if (this.#closed.aborted) return;
    for (const ref of refs) if (!this.#watches.has(ref)) void this.#watch(ref);
  }

  async #watch(ref: string): Promise<void> {
    const { store, clock } = this.#env;
    const controller = new AbortController();
    const call = { signal: controller.signal };
    this.#watches.set(ref, controller);
    try {
      const result = await watch(() => store.whenGone(this.#queue, ref, call));
      if (result === "failed") await pause(clock, REWATCH_DELAY_MS, this.#closed);
    } catch (error) {
      if (!this.#closed.aborted) this.#fail(asLockError(error));
    }
    this.#watches.delete(ref);
    this.#onDeparture(ref);
  }
}
