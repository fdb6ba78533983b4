/**
 * Connections for transactions, without pool deadlocks.
 *
 * A pool serves requests in order, and its connections may all be waiting for row locks. The
 * transaction that holds those locks must then not wait for the same pool. So only a transaction's
 * first connection depends on the pool, which provides the backpressure. Every other request is
 * urgent: it takes the next connection that the pool grants to any request made here, and if the
 * pool stalls, it gets an extra connection outside the pool.
 */
import { backoffBoundMs } from "@quorate/runtime/internal";
import type { Clock, Timer } from "@quorate/runtime";
import { TransactionsError } from "../transactions-error.ts";

/**
 * - `control`: statements that never wait for the application's rows, such as finishing a prepared
 *   branch, writing a decision or listing what is in doubt.
 * - `completion`: a confirm, a cancel or an undo. These may wait for rows.
 * - `work`: the application's queries and the `try` of actions.
 */
export type Purpose = "control" | "completion" | "work";

/**
 * The queue in which a request waits. `further` is for work of a transaction that already holds a
 * connection.
 */
type Lane = "control" | "completion" | "further" | "first";

/** A connection that is in use until `release` is called. Further calls are ignored. */
export interface Lease<Connection> {
  readonly connection: Connection;
  /** @param isBroken Close the connection, because it may be in a transaction or a call. */
  release(isBroken: boolean): void;
}

/** Access to the connections of one pool. */
export interface ConnectionDriver<Connection> {
  /** Takes a connection from the application's pool. */
  borrow(): Promise<Lease<Connection>>;
  /**
   * Opens a connection outside the pool, with the same settings. Releasing it closes it. Absent if
   * the pool's settings cannot be copied.
   */
  readonly open?: (() => Promise<Lease<Connection>>) | undefined;
}

interface Waiter<Connection> {
  lane: Lane;
  readonly sinceMs: number;
  readonly grant: (lease: Lease<Connection>) => void;
  readonly fail: (error: unknown) => void;
}

/** The connections that one transaction holds and waits for, over all pools. */
interface Owner {
  held: number;
  /** Each function makes one of its waiting requests urgent. */
  readonly promotions: Set<() => void>;
}

/** In order of priority. Each lane has its own extra connections, so none can block another. */
const URGENT_LANES = ["control", "completion", "further"] as const;
const LANES = [...URGENT_LANES, "first"] as const;
/**
 * Maximum number of connections outside the pool, by lane. `further` stays far below its limit in
 * practice, because each such transaction also holds a connection of the pool.
 */
const MAX_EXTRA_CONNECTIONS = { control: 2, completion: 2, further: 100, first: 0 };
/** Transactions that may wait for their first connection, per pool. */
const MAX_WAITING = 100_000;
/**
 * Maximum number of abandoned requests to the pool, which cannot be cancelled. Beyond it, new
 * requests reuse the abandoned ones.
 */
const MAX_SURPLUS_BORROWS = 1_000;
/** After the pool has rejected an urgent request, it is repeated after this time. */
const REBORROW_MS = 200;
/** An urgent request waits this long for the pool before it takes an extra connection. */
const STALL_MS = 50;
/** An unused extra connection is closed after this time. */
const IDLE_MS = 1_000;
/** After a server has rejected an extra connection, the next is attempted after this time. */
const REOPEN_MS = 1_000;
/** Deadlines of `use`. A completion runs the application's statements, which may be slow. */
const DEADLINE_MS = { control: 30_000, completion: 600_000 };

const owners = new WeakMap<AbortSignal, Owner>();

/** Hands out the connections of one pool by priority. Create one per pool. */
export class ConnectionSource<Connection> {
  readonly #driver: ConnectionDriver<Connection>;
  readonly #clock: Clock;
  readonly #waiting: Readonly<Record<Lane, Set<Waiter<Connection>>>> = {
    control: new Set(),
    completion: new Set(),
    further: new Set(),
    first: new Set(),
  };
  readonly #extrasInUse = { control: 0, completion: 0, further: 0, first: 0 };
  readonly #idleExtras: { readonly lease: Lease<Connection>; readonly timer: Timer }[] = [];
  /** Requests to the pool that are in flight, or about to be repeated. */
  #borrows = 0;
  /** Extra connections are opened one at a time, and not before this time. */
  #nextOpenMs = -Infinity;
  /** Until this time, the server is assumed to reject extra connections. */
  #rejectedUntilMs = -Infinity;
  /** Attempts to open an extra connection that are in flight. */
  #opening = 0;
  #stallTimer: Timer | undefined;

  constructor(driver: ConnectionDriver<Connection>, clock: Clock) {
    this.#driver = driver;
    this.#clock = clock;
  }

  /**
   * Waits for a connection.
   *
   * @param signal Cancels the wait. Requests with the same signal belong to one transaction.
   * @throws The pool's error, or the signal's reason.
   */
  acquire(purpose: Purpose, signal?: AbortSignal): Promise<Lease<Connection>> {
    return new Promise((resolve, reject) => void this.request(purpose, signal, resolve, reject));
  }

  /**
   * Runs one of the library's own calls on a connection. After the deadline the connection is
   * closed, so a server that has stopped responding does not use up the pool.
   *
   * @param isHarmless Returns whether the connection can be reused after this error.
   * @throws {TransactionsError} `unavailable` after the deadline.
   */
  async use<T>(
    purpose: "control" | "completion",
    call: (connection: Connection) => Promise<T>,
    isHarmless: (error: unknown) => boolean = () => false,
  ): Promise<T> {
    let lease: Lease<Connection> | undefined;
    let timer: Timer | undefined;
    let hasExpired = false;
    try {
      // Without an AbortController, which would cost more than the rest of this method.
      return await new Promise<T>((resolve, reject) => {
        // Chained here, because `start` can run in the async context of another caller's release.
        let grant!: (connection: Connection) => void;
        new Promise<Connection>((granted) => (grant = granted)).then(call).then(resolve, reject);
        const start = (granted: Lease<Connection>): void => {
          lease = granted;
          grant(granted.connection);
        };
        const fail = this.request(purpose, undefined, start, reject);
        timer = this.#clock.setTimer(DEADLINE_MS[purpose], () => {
          hasExpired = true;
          const message = `the database did not respond within ${DEADLINE_MS[purpose]} ms`;
          fail(new TransactionsError("unavailable", message));
        });
      });
    } catch (error) {
      lease?.release(hasExpired || !isHarmless(error));
      throw error;
    } finally {
      timer?.cancel();
      lease?.release(false);
    }
  }

  /** Queues a request. Returns a function that fails it, also after it has been granted. */
  protected request(
    purpose: Purpose,
    signal: AbortSignal | undefined,
    onGranted: (lease: Lease<Connection>) => void,
    onFailed: (error: unknown) => void,
  ): (error: unknown) => void {
    signal?.throwIfAborted();
    const owner = purpose === "work" && signal ? ownerOf(signal) : undefined;
    const lane = purpose !== "work" ? purpose : owner?.held ? "further" : "first";
    if (lane === "first" && this.#waiting.first.size >= MAX_WAITING) {
      const message = `${MAX_WAITING} transactions are already waiting for a connection`;
      throw new TransactionsError("unavailable", message);
    }
    const abort = (): void => waiter.fail(signal?.reason);
    const promote = (): void => {
      if (!this.#waiting.first.delete(waiter)) return;
      waiter.lane = "further";
      this.#enqueue(waiter);
    };
    const leave = (): void => {
      this.#waiting[waiter.lane].delete(waiter);
      owner?.promotions.delete(promote);
      signal?.removeEventListener("abort", abort);
      if (!this.#hasUrgent()) this.#stopWatching();
    };
    const waiter: Waiter<Connection> = {
      lane,
      sinceMs: this.#clock.now(),
      grant: (lease) => {
        leave();
        onGranted(heldBy(owner, lease));
      },
      fail: (error) => {
        leave();
        onFailed(error);
      },
    };
    owner?.promotions.add(promote);
    signal?.addEventListener("abort", abort);
    if (!this.#enqueue(waiter) && this.#surplusBorrows() < MAX_SURPLUS_BORROWS) this.#borrow();
    return waiter.fail;
  }

  /** @returns Whether an idle extra connection has served the request. */
  #enqueue(waiter: Waiter<Connection>): boolean {
    this.#waiting[waiter.lane].add(waiter);
    if (waiter.lane === "first") return false;
    // With earlier requests unserved, the pool is evidently busy.
    if (this.#borrows > 0 && this.#hasCapacity(waiter.lane) && this.#grantIdle(waiter)) return true;
    this.#watch();
    return false;
  }

  #borrow(): void {
    this.#borrows++;
    const granted = (lease: Lease<Connection>): void => {
      this.#borrows--;
      const waiter = this.#next(LANES);
      if (waiter) waiter.grant(lease);
      else lease.release(false);
    };
    void new Promise<Lease<Connection>>((resolve) => resolve(this.#driver.borrow())).then(
      granted,
      (error: unknown) => this.#onBorrowFailed(error),
    );
  }

  #onBorrowFailed(error: unknown): void {
    this.#borrows--;
    if (this.#surplusBorrows() >= 0) return;
    // Requests to the pool belong to no particular waiter. There are now too few for all waiters,
    // so the failure goes to the lane with the lowest priority.
    const waiter = this.#next(LANES.toReversed())!;
    const canOpen = this.#driver.open && this.#clock.now() >= this.#rejectedUntilMs;
    if (waiter.lane === "first" || !canOpen) return waiter.fail(error);
    // The pool may only be full, with a limit on its queue. Give an extra connection a chance.
    this.#borrows++;
    this.#clock.setTimer(REBORROW_MS, () => {
      this.#borrows--;
      if (this.#surplusBorrows() < 0) this.#borrow();
    });
  }

  /**
   * Returns the number of requests to the pool minus the number of waiters. It must not stay
   * negative, or a waiter could wait although the pool has a free connection.
   */
  #surplusBorrows(): number {
    return LANES.reduce((left, lane) => left - this.#waiting[lane].size, this.#borrows);
  }

  #watch(): void {
    if (!this.#driver.open) return;
    this.#stallTimer ??= this.#clock.setTimer(STALL_MS, () => {
      this.#stallTimer = undefined;
      this.#relieveStall();
      if (this.#hasUrgent()) this.#watch();
    });
  }

  #stopWatching(): void {
    this.#stallTimer?.cancel();
    this.#stallTimer = undefined;
  }

  #relieveStall(): void {
    for (const lane of URGENT_LANES) {
      const waiter = this.#next([lane]);
      if (!waiter || !this.#hasCapacity(lane)) continue;
      if (this.#clock.now() - waiter.sinceMs < STALL_MS || this.#grantIdle(waiter)) continue;
      if (this.#clock.now() >= this.#nextOpenMs) void this.#openExtra();
    }
  }

  /** Never rejects: without an extra connection, the requests still wait for the pool. */
  async #openExtra(): Promise<void> {
    // An attempt that hangs does not prevent the next one, but doubles the delay before it.
    this.#nextOpenMs = this.#clock.now() + backoffBoundMs(REOPEN_MS, this.#opening++);
    const lease = await this.#driver.open?.().catch(() => undefined);
    this.#opening--;
    this.#nextOpenMs = lease ? -Infinity : this.#clock.now() + REOPEN_MS;
    this.#rejectedUntilMs = this.#nextOpenMs;
    if (lease) this.#offerExtra(lease);
  }

  #grantIdle(waiter: Waiter<Connection>): boolean {
    const idle = this.#idleExtras.pop();
    if (!idle) return false;
    idle.timer.cancel();
    this.#grantExtra(waiter, idle.lease);
    return true;
  }

  #offerExtra(lease: Lease<Connection>): void {
    const waiter = this.#next(URGENT_LANES.filter((lane) => this.#hasCapacity(lane)));
    if (waiter) return this.#grantExtra(waiter, lease);
    const timer = this.#clock.setTimer(IDLE_MS, () => {
      this.#idleExtras.splice(this.#idleExtras.indexOf(idle), 1);
      lease.release(false);
    });
    const idle = { lease, timer };
    this.#idleExtras.push(idle);
  }

  #grantExtra(waiter: Waiter<Connection>, lease: Lease<Connection>): void {
    const { lane } = waiter;
    this.#extrasInUse[lane]++;
    waiter.grant({
      connection: lease.connection,
      release: (isBroken) => {
        this.#extrasInUse[lane]--;
        if (isBroken) lease.release(true);
        else this.#offerExtra(lease);
      },
    });
  }

  /** Returns the oldest request of the first of `lanes` that has one. */
  #next(lanes: readonly Lane[]): Waiter<Connection> | undefined {
    for (const lane of lanes) for (const waiter of this.#waiting[lane]) return waiter;
    return undefined;
  }

  #hasCapacity(lane: Lane): boolean {
    return this.#extrasInUse[lane] < MAX_EXTRA_CONNECTIONS[lane];
  }

  #hasUrgent(): boolean {
    return URGENT_LANES.some((lane) => this.#waiting[lane].size > 0);
  }
}

function ownerOf(signal: AbortSignal): Owner {
  return owners.getOrInsertComputed(signal, () => ({ held: 0, promotions: new Set() }));
}

/** Counts the lease for its transaction, and makes `release` idempotent. */
function heldBy<Connection>(owner: Owner | undefined, lease: Lease<Connection>): Lease<Connection> {
  if (owner) {
    owner.held++;
    for (const promote of owner.promotions) promote();
  }
  let isReleased = false;
  return {
    connection: lease.connection,
    release: (isBroken) => {
      if (isReleased) return;
      isReleased = true;
      if (owner) owner.held--;
      lease.release(isBroken);
    },
  };
}
