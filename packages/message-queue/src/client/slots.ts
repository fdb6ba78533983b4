import type { Clock, Timer } from "@quorate/runtime";

/** Beyond this many abandoned handlers, each further one occupies its slot until it returns. */
export const MAX_ABANDONED_HANDLERS = 1_000;

/** Permission to run one job. */
export interface Slot {
  /** True if the slot is exclusive and no other handler of the worker is running. */
  readonly isAlone: boolean;
}

interface Request {
  /** Set for an exclusive request: how long it waits for running jobs, in ms. */
  readonly drainMs: number | undefined;
  grant(slot: Slot): void;
}

/**
 * Limits the concurrency of a worker across its partitions. Requests are granted in FIFO order.
 *
 * An exclusive request waits for the running jobs, and no job starts while its slot is held. Jobs
 * that outlast the wait keep their slots but no longer delay exclusive requests, so a hung job
 * cannot stop the worker.
 */
export class Slots {
  readonly #clock: Clock;
  readonly #waiting = new Set<Request>();
  /** The slots that an exclusive request waits for. */
  readonly #awaited = new Set<Slot>();
  #exclusive: Slot | undefined;
  #drainTimer: Timer | undefined;
  readonly #capacity: number;
  #used = 0;
  #abandoned = 0;

  constructor(capacity: number, clock: Clock) {
    this.#capacity = capacity;
    this.#clock = clock;
  }

  /** The number of handlers that are still running although their jobs have been abandoned. */
  get abandoned(): number {
    return this.#abandoned;
  }

  /**
   * Resolves with `undefined` if `signal` aborts first.
   *
   * @param drainMs Makes the request exclusive, and limits its wait for running jobs.
   */
  async acquire(signal: AbortSignal, drainMs?: number): Promise<Slot | undefined> {
    if (signal.aborted) return undefined;
    const isExclusive = drainMs !== undefined;
    if (this.#waiting.size === 0 && this.#isAvailable(isExclusive))
      return this.#occupy(isExclusive);
    return new Promise((resolve) => {
      const request: Request = {
        drainMs,
        grant: (slot) => {
          signal.removeEventListener("abort", withdraw);
          resolve(slot);
        },
      };
      const withdraw = (): void => {
        this.#dequeue(request);
        resolve(undefined);
        this.#grantWaiting();
      };
      signal.addEventListener("abort", withdraw, { once: true });
      this.#waiting.add(request);
      this.#grantWaiting();
    });
  }

  /** Lets other jobs start while the slot stays occupied. */
  share(slot: Slot): void {
    this.#awaited.delete(slot);
    if (this.#exclusive === slot) this.#exclusive = undefined;
    this.#grantWaiting();
  }

  release(slot: Slot): void {
    this.#used--;
    this.share(slot);
  }

  /**
   * Releases the slot of a handler that is still running. Returns false if the limit of abandoned
   * handlers is reached, in which case the slot is released when `returned` resolves.
   */
  abandon(slot: Slot, returned: Promise<unknown>): boolean {
    const isFreed = ++this.#abandoned <= MAX_ABANDONED_HANDLERS;
    if (isFreed) this.release(slot);
    else this.share(slot);
    void returned.then(() => {
      this.#abandoned--;
      if (!isFreed) this.release(slot);
    });
    return isFreed;
  }

  #isAvailable(isExclusive: boolean): boolean {
    if (this.#exclusive || this.#used >= this.#capacity) return false;
    return !isExclusive || this.#awaited.size === 0;
  }

  #occupy(isExclusive: boolean): Slot {
    const slot = { isAlone: isExclusive && this.#used + this.#abandoned === 0 };
    this.#used++;
    this.#awaited.add(slot);
    if (isExclusive) this.#exclusive = slot;
    return slot;
  }

  #grantWaiting(): void {
    for (const request of this.#waiting) {
      const { drainMs } = request;
      if (!this.#isAvailable(drainMs !== undefined)) {
        if (drainMs === undefined || this.#exclusive) return;
        this.#drainTimer ??= this.#clock.setTimer(drainMs, () => {
          this.#awaited.clear();
          this.#grantWaiting();
        });
        return;
      }
      this.#dequeue(request);
      request.grant(this.#occupy(drainMs !== undefined));
    }
  }

  #dequeue(request: Request): void {
    // The timer belongs to the first request.
    if (this.#drainTimer && this.#waiting.values().next().value === request) {
      this.#drainTimer.cancel();
      this.#drainTimer = undefined;
    }
    this.#waiting.delete(request);
  }
}
