import type { Clock } from "@quorate/runtime";
import { StoreError } from "../store/store-error.ts";
import { isMissingOrForbidden } from "./refusals.ts";

/** Adapts a client library. */
export interface Driver {
  /** Set if connections come from the application's pool. The store then uses one by default. */
  readonly isBorrowing?: boolean;
  /**
   * Returns immediately. The first query waits for the connection, and reports a failure. Unless it
   * is borrowed, the connection does not keep the process alive; the timeout of a query does.
   */
  connect(events: ConnectionEvents): DriverConnection;
}

export interface ConnectionEvents {
  readonly onNotification: (channel: string) => void;
  readonly onClose: () => void;
}

export interface DriverConnection {
  /** Sends `text` with the simple query protocol. Resolves with the first row, if there is one. */
  query(text: string): Promise<Row | undefined>;
  /** The process ID that the peer announced during the handshake. Known after the first query. */
  announcedPid(): unknown;
  /** Closes the connection without waiting for the server. Called once. */
  close(): void;
}

export type Row = Readonly<Record<string, unknown>>;

export interface ConnectionSettings {
  readonly driver: Driver;
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** An SQL comment that starts every query and identifies this store in `pg_stat_activity`. */
  readonly label: string;
}

/** One connection to the server. It closes itself when it breaks, or a query fails or times out. */
export class Connection {
  readonly #settings: ConnectionSettings;
  readonly #onClose: (() => void) | undefined;
  readonly #inner: DriverConnection;
  #isClosed = false;

  constructor(settings: ConnectionSettings, events?: ConnectionEvents) {
    this.#settings = settings;
    this.#onClose = events?.onClose;
    this.#inner = settings.driver.connect({
      onNotification: (channel) => events?.onNotification(channel),
      onClose: () => this.close(),
    });
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get announcedPid(): unknown {
    return this.#inner.announcedPid();
  }

  /** The caller must wait for one query to settle before it starts the next. */
  async query(text: string): Promise<Row | undefined> {
    if (this.#isClosed) throw new StoreError("unreachable", "the connection to PostgreSQL closed");
    const { clock, timeoutMs, label } = this.#settings;
    return new Promise((resolve, reject) => {
      const result = this.#inner.query(`${label} ${text}`);
      const fail = (error: unknown): void => {
        timer.cancel();
        // A missing function, table or privilege is no reason to reconnect. Any other error may be
        // specific to this server, such as a former primary that is read-only.
        if (!isMissingOrForbidden(error)) this.close();
        reject(error);
      };
      const timer = clock.setTimer(timeoutMs, () =>
        fail(new StoreError("unreachable", `PostgreSQL did not respond within ${timeoutMs} ms`)),
      );
      result.then((row) => {
        timer.cancel();
        resolve(row);
      }, fail);
    });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#inner.close();
    this.#onClose?.();
  }
}
