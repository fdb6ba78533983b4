import type { Timer } from "@quorate/runtime";
import type { ConnectionDriver, Lease } from "../src/sql/connection-source.ts";
import { type Link, SimulatedConnection } from "./simulated-connection.ts";
import type { SimulatedDatabase } from "./simulated-database.ts";

export const QUEUE_FULL = "the pool's queue is full";

export interface PoolSettings {
  readonly size: number;
  /** Requests beyond this many waiting ones are rejected, like `queueLimit` of mysql2. */
  readonly maxWaiting: number;
  /** Timeout for a waiting request, like `connectionTimeoutMillis` of pg. */
  readonly timeoutMs?: number | undefined;
}

interface Request {
  readonly resolve: (lease: Promise<Lease<SimulatedConnection>>) => void;
  readonly timer: Timer | undefined;
}

/** An application's connection pool: bounded, and served in request order. */
export class SimulatedPool implements ConnectionDriver<SimulatedConnection> {
  readonly database: SimulatedDatabase;
  /** Pool connections that are borrowed or connecting. */
  inUse = 0;
  /** Open connections outside the pool. */
  extras = 0;
  /** Connections outside the pool that are being opened. */
  openingExtras = 0;
  lastRejectionMs: number = -Infinity;
  /** Connections that are being opened, for the pool or outside it. */
  #connecting = 0;
  readonly #link: Link;
  readonly #settings: PoolSettings;
  readonly #idle: SimulatedConnection[] = [];
  readonly #waiting = new Set<Request>();

  constructor(database: SimulatedDatabase, link: Link, settings: PoolSettings) {
    this.database = database;
    this.#link = link;
    this.#settings = settings;
  }

  /** Calls of `borrow` and `open` that have not settled. */
  get pendingRequests(): number {
    return this.#waiting.size + this.#connecting;
  }

  async borrow(): Promise<Lease<SimulatedConnection>> {
    try {
      return await this.#request();
    } catch (error) {
      this.lastRejectionMs = this.#link.clock.now();
      throw error;
    }
  }

  #request(): Promise<Lease<SimulatedConnection>> {
    const { size, maxWaiting, timeoutMs } = this.#settings;
    if (this.inUse < size) return this.#lend();
    return new Promise((resolve, reject) => {
      if (this.#waiting.size >= maxWaiting) throw new Error(QUEUE_FULL);
      const expire = (): void => {
        this.#waiting.delete(request);
        reject(new Error("timed out waiting for the pool"));
      };
      const timer = timeoutMs ? this.#link.clock.setTimer(timeoutMs, expire) : undefined;
      const request = { resolve, timer };
      this.#waiting.add(request);
    });
  }

  readonly open = async (): Promise<Lease<SimulatedConnection>> => {
    this.openingExtras++;
    const connection = await this.#connect(true).finally(() => this.openingExtras--);
    this.extras++;
    const release = (): void => {
      this.extras--;
      connection.close();
    };
    return { connection, release };
  };

  async #lend(): Promise<Lease<SimulatedConnection>> {
    this.inUse++;
    try {
      const connection = this.#takeIdle() ?? (await this.#connect(false));
      const release = (isBroken: boolean): void => {
        if (isBroken) connection.close();
        else this.#idle.push(connection);
        this.#serveNext();
      };
      return { connection, release };
    } catch (error) {
      this.#serveNext();
      throw error;
    }
  }

  #takeIdle(): SimulatedConnection | undefined {
    for (let idle = this.#idle.pop(); idle; idle = this.#idle.pop()) {
      if (idle.isOpen) return idle;
      idle.close();
    }
    return undefined;
  }

  #serveNext(): void {
    this.inUse--;
    const [next] = this.#waiting;
    if (!next) return;
    this.#waiting.delete(next);
    next.timer?.cancel();
    next.resolve(this.#lend());
  }

  async #connect(isExtra: boolean): Promise<SimulatedConnection> {
    this.#connecting++;
    try {
      return await SimulatedConnection.open(this.database, this.#link, isExtra);
    } finally {
      this.#connecting--;
    }
  }
}
