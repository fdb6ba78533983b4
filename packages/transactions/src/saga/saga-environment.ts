import { setMaxListeners } from "node:events";
import { Backoff, type Clock, pause, type Random, systemRandom } from "@quorate/runtime";
import { unlessAborted } from "@quorate/runtime/internal";
import { isProgrammingError, messageOf } from "@quorate/runtime/options/internal";
import type { Decisions } from "../decisions.ts";
import { InFlight } from "../in-flight.ts";
import { TransactionsError } from "../transactions-error.ts";
import { createWarnOnce, type WarnOnce } from "../warn-once.ts";
import { keyOf, type SagaRef } from "./saga-journal.ts";
import { SagaMeter } from "./saga-meter.ts";
import { SagaTakeovers } from "./saga-takeovers.ts";

/** The coordinator's settings and dependencies that sagas use. */
export interface SagaWorld {
  /** The coordinator's name. */
  readonly name: string;
  readonly decisions: Decisions;
  readonly clock: Clock;
  /** Used for backoff only. Owner IDs must differ between processes that share a seed. */
  readonly random?: Random;
  /** Time after which a claim that was not renewed expires, in ms. */
  readonly overdueMs: number;
  /** Called for each failure that is retried or has no caller to be thrown to. Never throws. */
  readonly onFailure: (thrown: unknown) => void;
}

/** The calls that a journal makes to the decision store. */
export type SagaStore = Pick<Decisions, "decide" | "find" | "list" | "remove">;

/** Returns a signal on demand. Most sagas need none, and `AbortSignal.any` is slow. */
export type LazySignal<Signal = AbortSignal> = () => Signal;

const BACKOFF = { minBackoffMs: 100, maxBackoffMs: 30_000 };
/** Time for which one failing call to the store is retried. The saga then stays open. */
const STORE_RETRY_MS = 15 * 60_000;
/**
 * `drain` waits for releases in rounds of this length, until a round completes none. Once its
 * deadline has passed, it starts no round but the first.
 */
const RELEASE_TIMEOUT_MS = 1_000;
const LAST_WRITE_MS = 100;
/** SQLSTATE classes for invalid data, missing tables or rights, and exceeded limits. */
const PERMANENT_SQL_STATE = /^(22|42|54)[0-9A-Z]{3}$/;

/** State that the sagas of one coordinator share: retries, reports, and the work in flight. */
export class SagaEnvironment {
  readonly name: string;
  readonly decisions: Decisions;
  readonly clock: Clock;
  readonly overdueMs: number;
  readonly report: (thrown: unknown, logFields?: object) => void;
  readonly warn: WarnOnce = createWarnOnce();
  readonly takeovers: SagaTakeovers;
  readonly #random: Random;
  readonly #inFlight = new InFlight();
  readonly #releases = new InFlight();
  /**
   * By `keyOf`, the release function of the newest `hold` on each saga. It serves as a token, so
   * that releasing an older hold leaves a newer one in place.
   */
  readonly #holders = new Map<string, object>();
  readonly #meters = new Map<string, SagaMeter>();
  #stopped = sharedController();

  constructor(world: SagaWorld) {
    this.name = world.name;
    this.decisions = world.decisions;
    this.clock = world.clock;
    this.overdueMs = world.overdueMs;
    this.#random = world.random ?? systemRandom;
    this.report = world.onFailure;
    this.takeovers = new SagaTakeovers(this.clock, this.report);
  }

  /** Aborts when `drain` ends, and stays aborted until `restart`. Nothing is retried meanwhile. */
  get stopped(): AbortSignal {
    return this.#stopped.signal;
  }

  /** @param saga The name of a saga that this process defines. */
  meterOf(saga: string): SagaMeter {
    return this.#meters.getOrInsertComputed(saga, () => new SagaMeter(saga, this.clock));
  }

  restart(): void {
    if (this.stopped.aborted) this.#stopped = sharedController();
  }

  /** Records that this process holds the saga's claim, until the returned function is called. */
  hold(ref: SagaRef): () => void {
    const key = keyOf(ref);
    const release = (): void => {
      if (this.#holders.get(key) === release) this.#holders.delete(key);
    };
    this.#holders.set(key, release);
    return release;
  }

  isHeld(ref: SagaRef): boolean {
    return this.#holders.has(keyOf(ref));
  }

  /** Waits before a retry. Throws if `signal` aborts, and `unavailable` once stopped. */
  async pauseAfter(
    cause: unknown,
    backoff: Backoff,
    signal?: AbortSignal,
    wake?: AbortSignal,
  ): Promise<void> {
    const { stopped } = this;
    await pause(this.clock, backoff.next(), [signal, wake, stopped]);
    signal?.throwIfAborted();
    if (!stopped.aborted) return;
    const message = `the coordinator has stopped, and does not retry: ${messageOf(cause)}`;
    throw new TransactionsError("unavailable", message, { cause });
  }

  backoff(): Backoff {
    return new Backoff(BACKOFF, this.#random);
  }

  /**
   * Returns a view of the store that retries failed calls until `signal` aborts. Each call is tried
   * at least once. It throws a permanent error immediately, and `unavailable` after
   * `STORE_RETRY_MS` or once stopped.
   */
  retryingStore(signal?: LazySignal<AbortSignal | undefined>): SagaStore {
    const { decisions } = this;
    return {
      decide: (keys, record) => this.retry(signal, () => decisions.decide(keys, record)),
      find: (keys) => this.retry(signal, () => decisions.find(keys)),
      list: (prefix) => this.retry(signal, () => decisions.list(prefix)),
      remove: (key) => this.retry(signal, () => decisions.remove(key)),
    };
  }

  /** Retries `call` in the same way as `retryingStore`. */
  async retry<T>(
    signal: LazySignal<AbortSignal | undefined> | undefined,
    call: () => Promise<T>,
  ): Promise<T> {
    const deadlineMs = this.clock.now() + STORE_RETRY_MS;
    let backoff: Backoff | undefined;
    for (;;) {
      try {
        return await call();
      } catch (cause) {
        if (isPermanent(cause)) throw cause;
        if (this.clock.now() >= deadlineMs) {
          const message = `the decision store has failed for ${STORE_RETRY_MS} ms`;
          throw new TransactionsError("unavailable", `${message}: ${messageOf(cause)}`, { cause });
        }
        if (!this.stopped.aborted) this.report(cause);
        await this.pauseAfter(cause, (backoff ??= this.backoff()), signal?.());
      }
    }
  }

  /** Makes `drain` wait for `work`, and returns it. Its rejection counts as handled. */
  track<T>(work: Promise<T>): Promise<T> {
    return this.#inFlight.track(work);
  }

  /** Makes `drain` wait for the release of a claim. If that fails, the claim expires. */
  trackRelease(release: Promise<void>): void {
    void this.#releases.track(release);
  }

  /**
   * Waits for the tracked work until `deadline` aborts. It then aborts `stopped`, and waits for the
   * releases. Resolves to the number of releases that are still in flight.
   */
  async drain(deadline: AbortSignal): Promise<number> {
    const releases = this.#releases;
    void this.track(this.takeovers.stop());
    while (this.#inFlight.size > 0 && !deadline.aborted) {
      await unlessAborted(deadline, this.#inFlight.settled()).catch(() => {});
    }
    this.#stopped.abort(new TransactionsError("unavailable", "the coordinator has stopped"));
    // A saga that the abort ends may be writing to its journal before it releases its claim.
    if (this.#inFlight.size > 0)
      await pause(this.clock, LAST_WRITE_MS, [], this.#inFlight.settled());
    for (let before = Infinity; releases.size > 0 && releases.size < before;) {
      before = releases.size;
      await pause(this.clock, RELEASE_TIMEOUT_MS, [], releases.settled());
      if (deadline.aborted) break;
    }
    return releases.size;
  }
}

/** Returns a controller whose signal accepts any number of listeners without a warning. */
export function sharedController(): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  return controller;
}

/** Whether the store would reject the same call again. */
export function isPermanent(error: unknown): boolean {
  const { code, sqlState = code } = (error ?? {}) as { code?: unknown; sqlState?: unknown };
  if (code === "invalid-option" || code === "unsuitable") return true;
  if (code === "ER_NET_PACKET_TOO_LARGE") return true;
  return (
    isProgrammingError(error) ||
    (typeof sqlState === "string" && PERMANENT_SQL_STATE.test(sqlState))
  );
}
