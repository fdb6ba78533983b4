import { type Cancellation, pause, unlessAborted } from "../cancellation.ts";
import { alongsideOf, fitsBehind, noticeQueueOf } from "../core/tries.ts";
import type { LockEnv } from "../lock-env.ts";
import { request, requestStore, REWATCH_DELAY_MS, StoreBug } from "../request.ts";
import type { Contender } from "../store/coordination-store.ts";
import type { LockRequest } from "./acquisition.ts";

/** The size of the first read of a lock's notices. A read that is full is repeated with more. */
const FIRST_NOTICES = 1_000;
/** How far the first read of a queue extends beyond the holders. */
const FIRST_WAITERS = 8;

/** The notice of each undecided try, by the ID of the try's contender. */
type Notices = ReadonlyMap<string, Contender>;

/**
 * Reads one queue for a try (a call that does not wait) that the store cannot decide. Only holders
 * and waiters make a lock busy, and not other tries, which may be about to leave. A try marks
 * itself with a notice in a second queue. It adds the notice before it joins, and removes it only
 * after it was admitted or has left.
 */
export class TryReader {
  readonly #env: LockEnv;
  readonly #wanted: LockRequest;
  readonly #signal: Cancellation;

  constructor(env: LockEnv, wanted: LockRequest, signal: Cancellation) {
    this.#env = env;
    this.#wanted = wanted;
    this.#signal = signal;
  }

  /** Whether the front of the queue proves that the lock is busy, so that no join is needed. */
  async isTaken(): Promise<boolean> {
    const { queue, totalPermits } = this.#wanted;
    const before = await this.#list(queue, totalPermits + FIRST_WAITERS);
    if (fitsBehind(before, this.#wanted)) return false;
    const notices = await this.#notices();
    // A try may have failed and removed its notice since the first read. A missing notice therefore
    // proves a holder or waiter only if that contender is still queued afterwards.
    const real = new Set(before.filter(({ id }) => !notices.has(id)).map(({ ref }) => ref));
    const after = await this.#list(queue, totalPermits + FIRST_WAITERS);
    const stayed = after.filter(({ ref }) => real.has(ref));
    return !fitsBehind(stayed, this.#wanted);
  }

  /**
   * Decides a try that has joined, and returns its `alongside` if it is admitted. Tries ahead that
   * stay undecided for the request timeout count as holders, as any process does that has crashed.
   */
  async decide(ownId: string): Promise<readonly string[] | "busy" | "gone"> {
    const { clock, requestTimeoutMs } = this.#env;
    const wanted = this.#wanted;
    const deadlineMs = clock.now() + requestTimeoutMs;
    let limit = wanted.totalPermits + FIRST_WAITERS;
    for (;;) {
      const notices: Notices = clock.now() < deadlineMs ? await this.#notices() : new Map();
      const front = await this.#list(wanted.queue, limit);
      const own = front.findIndex(({ id }) => id === ownId);
      const ahead = own === -1 ? front : front.slice(0, own);
      if (own === -1 && front.length < limit) return "gone";
      if (own !== -1 && fitsBehind(ahead, wanted)) return alongsideOf(ahead, wanted);
      // The contenders ahead joined before this try, and so before the notices were read.
      const real = ahead.filter(({ id }) => !notices.has(id));
      if (!fitsBehind(real, wanted)) return "busy";
      if (own === -1) limit *= 8;
      else await this.#whenDecided(ahead, notices, deadlineMs - clock.now());
    }
  }

  /** Waits up to `timeoutMs` for the first undecided try that can block this one. */
  async #whenDecided(
    ahead: readonly Contender[],
    notices: Notices,
    timeoutMs: number,
  ): Promise<void> {
    const { clock, store } = this.#env;
    const isReader = this.#wanted.role === "shared";
    const first = ahead.find(({ id, role }) => notices.has(id) && !(isReader && role === "shared"));
    const { queue, ref } = notices.get(first!.id)!;
    try {
      await request(clock, Math.max(0, timeoutMs), this.#signal, (call) =>
        store.whenGone(queue, ref, call),
      );
    } catch (error) {
      if (error instanceof StoreBug) throw error;
      await pause(clock, REWATCH_DELAY_MS, this.#signal);
    }
  }

  async #notices(): Promise<Notices> {
    for (let limit = FIRST_NOTICES; ; limit *= 8) {
      const notices = await this.#list(noticeQueueOf(this.#wanted.queue), limit);
      if (notices.length < limit) return new Map(notices.map((each) => [each.metadata, each]));
    }
  }

  async #list(queue: string, limit: number): Promise<readonly Contender[]> {
    const env = this.#env;
    if (this.#signal.aborted) throw this.#signal.reason;
    const reading = env.tryReads.read(`${limit} ${queue}`, () =>
      requestStore(env, undefined, (call) => env.store.contenders(queue, limit, call)),
    );
    return unlessAborted(this.#signal, reading);
  }
}
