import type { Timer } from "@quorate/runtime";
import { StoreError } from "../store/store-error.ts";
import { Connection, type ConnectionSettings, type Row } from "./connection.ts";

/** A connection is closed after it has been idle this long. */
const IDLE_TIMEOUT_MS = 10_000;

export type Priority = "renewal" | "normal";

interface QueuedQuery {
  readonly text: string;
  readonly priority: Priority;
  /** The query is dropped if it has not been sent by this time. This bounds the queues. */
  readonly deadline: number;
  readonly resolve: (row: Row | undefined) => void;
  readonly reject: (error: unknown) => void;
}

interface IdleConnection {
  readonly connection: Connection;
  readonly timer: Timer;
}

/**
 * The store's private connections, opened on demand. Renewals are sent before other queries, which
 * may not occupy the last connection. A renewal therefore never waits for a slow or blocked query,
 * unless the pool has only one connection.
 */
export class ConnectionPool {
  readonly #settings: ConnectionSettings;
  readonly #maxConnections: number;
  readonly #initialize: (connection: Connection) => Promise<void>;
  readonly #queues: Record<Priority, QueuedQuery[]> = { renewal: [], normal: [] };
  readonly #running: Record<Priority, number> = { renewal: 0, normal: 0 };
  readonly #tasks = new Set<Promise<void>>();
  /** The most recently used connection is last. */
  #idle: IdleConnection[] = [];
  #isOpening = false;
  #keepOpenUntil = -Infinity;
  #closeReason: StoreError | undefined;

  /** @param initialize Runs on each new connection before any other query. */
  constructor(
    settings: ConnectionSettings,
    maxConnections: number,
    initialize: (connection: Connection) => Promise<void>,
  ) {
    this.#settings = settings;
    this.#maxConnections = maxConnections;
    this.#initialize = initialize;
  }

  async query(text: string, priority: Priority = "normal"): Promise<Row | undefined> {
    if (this.#closeReason) throw this.#closeReason;
    const deadline = this.#settings.clock.now() + this.#settings.timeoutMs;
    return new Promise((resolve, reject) => {
      this.#queues[priority].push({ text, priority, deadline, resolve, reject });
      this.#dispatch();
    });
  }

  /** Keeps one connection open for `ms`, so that renewals work even if the server becomes full. */
  keepOpenFor(ms: number): void {
    this.#keepOpenUntil = Math.max(this.#keepOpenUntil, this.#settings.clock.now() + ms);
  }

  /** Rejects queued queries, waits for those in flight, and closes all connections. */
  async close(): Promise<void> {
    this.#closeReason ??= new StoreError("stopped", "the store was closed");
    this.#rejectQueued(this.#closeReason);
    await Promise.all(this.#tasks);
    this.#closeIdle();
  }

  get #busyCount(): number {
    return this.#running.renewal + this.#running.normal;
  }

  #dispatch(): void {
    for (let query = this.#peek(); query; query = this.#peek()) {
      const idle = this.#idle.pop();
      if (!idle) {
        if (!this.#isOpening && this.#busyCount < this.#maxConnections) this.#track(this.#open());
        return;
      }
      idle.timer.cancel();
      if (idle.connection.isClosed) continue;
      this.#queues[query.priority].shift();
      this.#track(this.#run(idle.connection, query));
    }
  }

  /** Drops expired queries and returns the next one that may be sent. */
  #peek(): QueuedQuery | undefined {
    const { renewal, normal } = this.#queues;
    const now = this.#settings.clock.now();
    for (const queue of [renewal, normal]) {
      while (queue[0] && queue[0].deadline <= now) {
        const message = `no connection to PostgreSQL was free for ${this.#settings.timeoutMs} ms`;
        queue.shift()?.reject(new StoreError("unreachable", message));
      }
    }
    const hasCapacity = this.#running.normal < Math.max(1, this.#maxConnections - 1);
    return renewal[0] ?? (hasCapacity ? normal[0] : undefined);
  }

  /** Connections open one at a time, so that the first has installed the schema for the others. */
  async #open(): Promise<void> {
    this.#isOpening = true;
    let connection: Connection | undefined;
    try {
      connection = new Connection(this.#settings);
      await this.#initialize(connection);
    } catch (error) {
      connection?.close();
      // The server may be at its connection limit. Busy connections can still drain the queues.
      if (this.#busyCount === 0) this.#rejectQueued(error);
      return;
    } finally {
      this.#isOpening = false;
    }
    this.#addIdle(connection);
    this.#dispatch();
  }

  async #run(connection: Connection, query: QueuedQuery): Promise<void> {
    this.#running[query.priority]++;
    await connection.query(query.text).then(query.resolve, query.reject);
    this.#running[query.priority]--;
    // Whatever broke this connection has probably broken the idle ones too, perhaps silently.
    if (connection.isClosed) this.#closeIdle();
    else this.#addIdle(connection);
    this.#dispatch();
  }

  #addIdle(connection: Connection): void {
    const { clock } = this.#settings;
    const timer = clock.setTimer(IDLE_TIMEOUT_MS, () => {
      this.#idle = this.#idle.filter((idle) => idle.connection !== connection);
      const isLast = this.#idle.length + this.#busyCount === 0;
      if (isLast && clock.now() < this.#keepOpenUntil) this.#addIdle(connection);
      else connection.close();
    });
    timer.setKeepsAlive?.(false);
    this.#idle.push({ connection, timer });
  }

  #closeIdle(): void {
    for (const { connection, timer } of this.#idle.splice(0)) {
      timer.cancel();
      connection.close();
    }
  }

  #rejectQueued(error: unknown): void {
    for (const queue of Object.values(this.#queues)) {
      for (const query of queue.splice(0)) query.reject(error);
    }
  }

  #track(task: Promise<void>): void {
    this.#tasks.add(task);
    void task.then(() => this.#tasks.delete(task));
  }
}
