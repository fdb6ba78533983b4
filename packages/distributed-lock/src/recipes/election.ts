import { is, type Rule } from "@quorate/runtime/options/internal";
import type { WaitOptions } from "../acquire/acquire-options.ts";
import type { Acquirer } from "../acquire/acquirer.ts";
import type { HeldLock } from "../acquire/held-lock.ts";
import { type ElectionMetrics, electionMetrics } from "../lock-metrics.ts";
import { SIGNAL_RULES, validate } from "../options.ts";
import type { LockContender } from "./lock.ts";
import type { QueueLock } from "./queue-lock.ts";
import { QueueWatch } from "./queue-watch.ts";

/** A leader election. One candidate is the leader, and any process can see which. */
export interface Election {
  readonly name: string;

  /**
   * Waits until this candidate is the leader, runs `body` and resigns. `locks.stop()` lets `body`
   * finish before the next leader starts. Observers see the `metadata` option. To lead for as long
   * as the process runs, use `whileLeading`.
   *
   * @throws The errors of `Lock.run`.
   */
  run<R>(body: (leadership: HeldLock) => Promise<R> | R, options?: WaitOptions): Promise<R>;

  /**
   * Resolves once this candidate is the leader. It stays leader until the handle is released or
   * lost. Observers see its `metadata`, for example its address. `locks.stop()` resigns
   * immediately, so finish the leader's work first, or use `run`.
   *
   * @throws The errors of `Lock.acquire`.
   */
  campaign(options?: WaitOptions): Promise<HeldLock>;

  /** Same as `leadership.release()`. */
  resign(leadership: HeldLock): Promise<void>;

  /**
   * Returns the current leader, if any. This is a linearizable read.
   *
   * @throws {LockError} `unreachable`, `refused`.
   */
  leader(): Promise<LockContender | undefined>;

  /**
   * Yields the current leader and then each new one, or `undefined` while there is none. A slow
   * consumer skips to the latest leader. Retries while the store is unreachable, and finishes when
   * the signal aborts or the locks stop.
   *
   * @throws {LockError} `refused`, `invalid-option`.
   */
  observe(options?: { readonly signal?: AbortSignal }): AsyncIterable<LockContender | undefined>;
  metrics(): ElectionMetrics;
}

const LEADERSHIP = is.object("the result of campaign()", ["release"]);
const ELECTION: Rule = {
  expected: "the result of locks.election()",
  accepts: (value) => value instanceof QueueElection,
};

/** The leader is the holder of a mutex. */
export class QueueElection implements Election {
  readonly name: string;
  readonly #acquirer: Acquirer;
  readonly #mutex: QueueLock;

  constructor(acquirer: Acquirer, mutex: QueueLock) {
    this.name = mutex.name;
    this.#acquirer = acquirer;
    this.#mutex = mutex;
  }

  static acquirerOf(election: Election): Acquirer {
    validate.argument("election", election, ELECTION);
    return (election as QueueElection).#acquirer;
  }

  run<R>(body: (leadership: HeldLock) => Promise<R> | R, options?: WaitOptions): Promise<R> {
    return this.#mutex.run(body, options);
  }

  campaign(options?: WaitOptions): Promise<HeldLock> {
    return this.#mutex.acquire(options);
  }

  async resign(leadership: HeldLock): Promise<void> {
    validate.argument("leadership", leadership, LEADERSHIP);
    await leadership.release();
  }

  async leader(): Promise<LockContender | undefined> {
    return (await this.#mutex.list())[0];
  }

  metrics(): ElectionMetrics {
    return electionMetrics(this.#mutex.latest?.isValid === true);
  }

  async *observe(options?: {
    readonly signal?: AbortSignal;
  }): AsyncGenerator<LockContender | undefined> {
    const { signal } = validate.options("observe", options, SIGNAL_RULES);
    using wait = this.#acquirer.startWait(this.name, Infinity, signal);
    const queue = new QueueWatch(this.#acquirer.env, wait);
    // `null` until the first value has been yielded.
    let yieldedRef: string | undefined | null = null;
    while (!wait.aborted) {
      try {
        const first = await queue.first();
        if (first?.ref !== yieldedRef) {
          yieldedRef = first?.ref;
          yield first && { ...first, holds: true };
        }
        await queue.change(yieldedRef);
      } catch (error) {
        if (!wait.aborted) throw error;
      }
    }
  }
}
