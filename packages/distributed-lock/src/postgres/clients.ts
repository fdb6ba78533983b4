import type { ErrorEmitter } from "../store/outlive-errors.ts";

/**
 * A `Pool` of the npm package `pg`. The store copies its settings and opens connections of its own.
 * From any other object with these members, the store checks out one connection at a time.
 */
export interface PostgresPool extends ErrorEmitter {
  readonly options?: { readonly max?: number };
  query(text: string, values?: unknown[]): Promise<PostgresResult>;
  connect(): Promise<PostgresClient>;
}

/** A connection that is checked out of a {@link PostgresPool}. */
export interface PostgresClient {
  query(text: string): Promise<PostgresResult>;
  on(event: "notification", listener: (notification: PostgresNotification) => void): unknown;
  on(event: "error" | "end", listener: () => void): unknown;
  /** Returns the connection to its pool, or closes it if `destroy` is true. */
  release(destroy: boolean): void;
}

/** A message that `NOTIFY` sent. */
export interface PostgresNotification {
  readonly channel: string;
}

/** The result of a query. */
export interface PostgresResult {
  readonly rows: Record<string, unknown>[];
}

/** The `sql` function of postgres.js (the npm package `postgres`), version 3.4 or 4. */
export interface PostgresJsSql {
  readonly options: object;
  unsafe(text: string): PromiseLike<unknown>;
  end(options: { timeout: number }): Promise<void>;
}

/** The default export of postgres.js. */
export type PostgresJs = (options: object) => PostgresJsSql;
