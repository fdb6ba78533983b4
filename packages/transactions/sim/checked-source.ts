import { ConnectionSource, type Lease, type Purpose } from "../src/sql/connection-source.ts";
import type { Link, SimulatedConnection } from "./simulated-connection.ts";
import type { SimulatedPool } from "./simulated-pool.ts";

/** The documented limits on connections outside a pool. */
const MAX_EXTRAS = { control: 2, completion: 2, work: 100 };
/** A silent server must not accumulate connection attempts. */
const MAX_OPENING = 10;
/** A request that the pool has rejected must fail or be repeated within this time. */
const RETRY_WITHIN_MS = 250;
/** The number of connections that each transaction has been granted, over all pools. */
const granted = new WeakMap<AbortSignal, number>();

/** The real connection source, with checks on the connections that it grants. */
export class CheckedSource extends ConnectionSource<SimulatedConnection> {
  readonly pool: SimulatedPool;
  readonly #link: Link;
  readonly #cover: (name: `extra connection for ${Purpose}`) => void;
  readonly #extras = { control: 0, completion: 0, work: 0 };
  readonly #pooled = { control: 0, completion: 0, work: 0 };
  readonly #waiting = new Set<object>();

  constructor(
    pool: SimulatedPool,
    link: Link,
    cover: (name: `extra connection for ${Purpose}`) => void,
  ) {
    super(pool, link.clock);
    this.pool = pool;
    this.#link = link;
    this.#cover = cover;
  }

  protected override request(
    purpose: Purpose,
    signal: AbortSignal | undefined,
    onGranted: (lease: Lease<SimulatedConnection>) => void,
    onFailed: (error: unknown) => void,
  ): (error: unknown) => void {
    const request = {};
    const grant = (lease: Lease<SimulatedConnection>): void => {
      this.#waiting.delete(request);
      onGranted(this.#checked(lease, purpose, signal));
    };
    const fail = (error: unknown): void => {
      this.#waiting.delete(request);
      onFailed(error);
    };
    signal?.throwIfAborted();
    this.#waiting.add(request);
    return super.request(purpose, signal, grant, fail);
  }

  #checked(
    lease: Lease<SimulatedConnection>,
    purpose: Purpose,
    signal: AbortSignal | undefined,
  ): Lease<SimulatedConnection> {
    const { connection } = lease;
    if (purpose === "work" && signal) {
      granted.set(signal, (granted.get(signal) ?? 0) + 1);
      // Two grants of one instant can arrive in either order.
      void Promise.resolve().then(() => {
        if (!connection.isExtra || granted.get(signal) !== 1) return;
        this.#fail("a transaction's first connection bypassed the pool");
      });
    }
    const inUse = connection.isExtra ? this.#extras : this.#pooled;
    inUse[purpose]++;
    if (connection.isExtra) this.#cover(`extra connection for ${purpose}`);
    if (this.#extras[purpose] > MAX_EXTRAS[purpose]) {
      this.#fail(`${this.#extras[purpose]} extra connections are in use for ${purpose}`);
    }
    let isReleased = false;
    const release = (isBroken: boolean): void => {
      if (!isReleased) inUse[purpose]--;
      isReleased = true;
      lease.release(isBroken);
    };
    return { connection, release };
  }

  /** Whether a confirm or a cancel holds a connection. */
  get isCompleting(): boolean {
    return this.#pooled.completion + this.#extras.completion > 0;
  }

  /** Every waiting request must be backed by a request to the pool or to the server. */
  checkRequests(): void {
    const { pendingRequests, openingExtras, lastRejectionMs } = this.pool;
    if (openingExtras > MAX_OPENING) this.#fail(`${openingExtras} extra connections are opening`);
    const mayRetry = this.#link.clock.now() - lastRejectionMs <= RETRY_WITHIN_MS;
    if (this.#waiting.size <= pendingRequests || mayRetry) return;
    this.#fail(
      `${this.#waiting.size} requests wait, but only ${pendingRequests} connections are coming`,
    );
  }

  checkNoLeaks(): void {
    const { inUse, extras } = this.pool;
    if (inUse + extras > 0) this.#fail(`${inUse} pooled and ${extras} extra connections leaked`);
  }

  #fail(reason: string): void {
    this.#link.world.fail(new Error(`pool of ${this.pool.database.name}: ${reason}`));
  }
}
