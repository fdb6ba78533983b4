import { StoreError } from "../store/store-error.ts";
import type { PostgresClient, PostgresPool, PostgresResult } from "./clients.ts";
import type { ConnectionEvents, Driver, Row } from "./connection.ts";

/** The members of a `pg.Pool` with which the store creates clients the way the pool does. */
export interface PgPool extends PostgresPool {
  readonly Client: new (options: object) => PgClient;
  readonly options: { readonly max?: number; readonly onConnect?: (client: PgClient) => unknown };
  readonly ending?: boolean;
  emit(event: "connect" | "remove", client: PgClient): unknown;
}

interface PgClient extends Pick<PostgresClient, "on"> {
  readonly processID?: unknown;
  /** Absent with `pg-native`. */
  readonly connection?: { readonly stream?: { destroy?(): void; unref?(): void } };
  connect(): Promise<unknown>;
  query(query: { text: string; types: object }): Promise<PostgresResult>;
  end(): Promise<void>;
}

/** Bypasses the application's type parsers. */
const RAW_TEXT = { getTypeParser: () => (text: string) => text };

/**
 * Opens connections with the settings and connect hooks of a `pg.Pool`, but outside it. The pool
 * serves requests in order, so a renewal in it would wait behind all of the application's queries.
 */
export function createPgDriver(pool: PgPool): Driver {
  return {
    connect(events) {
      if (pool.ending) {
        const message = "cannot connect after pool.end(); stop the locks before ending the pool";
        throw new StoreError("refused", message);
      }
      const client = new pool.Client(pool.options);
      subscribe(client, events);
      const connected = (async () => {
        await client.connect();
        client.connection?.stream?.unref?.();
        await pool.options.onConnect?.(client);
        pool.emit("connect", client);
        client.on("end", () => pool.emit("remove", client));
      })();
      connected.catch(() => {});
      return {
        async query(text) {
          await connected;
          return firstRow(await client.query({ text, types: RAW_TEXT }));
        },
        announcedPid: () => client.processID,
        close() {
          client.end().catch(() => {});
          // `end` waits for the peer to close the socket, which an unreachable peer never does.
          client.connection?.stream?.destroy?.();
        },
      };
    },
  };
}

/** Checks connections out of a pool whose settings cannot be copied, such as a wrapper. */
export function createBorrowingDriver(pool: PostgresPool): Driver {
  if (pool.options?.max === 1) {
    const message =
      "the store keeps one connection of a custom pool, so max must be at least 2, not 1; " +
      "a pg.Pool may have any size";
    throw new StoreError("invalid-option", message);
  }
  return {
    isBorrowing: true,
    connect(events) {
      const checkedOut = checkOut(pool, events);
      checkedOut.catch(() => {});
      return {
        query: async (text) => firstRow(await (await checkedOut).query(text)),
        announcedPid: () => undefined,
        close: () => void checkedOut.then((client) => client.release(true)).catch(() => {}),
      };
    },
  };
}

async function checkOut(pool: PostgresPool, events: ConnectionEvents): Promise<PostgresClient> {
  const client: Partial<PostgresClient> | undefined = await pool.connect();
  if (![client?.query, client?.on, client?.release].every((it) => typeof it === "function")) {
    const message = "the pool's connect() did not return a client of pg; pass a pg.Pool";
    throw new StoreError("unsupported", message);
  }
  subscribe(client as PostgresClient, events);
  return client as PostgresClient;
}

function subscribe(client: Pick<PostgresClient, "on">, events: ConnectionEvents): void {
  client.on("notification", ({ channel }) => events.onNotification(channel));
  client.on("error", events.onClose);
  client.on("end", events.onClose);
}

/** For several statements, `pg` returns an array of results. The store needs none of their rows. */
function firstRow(result: PostgresResult): Row | undefined {
  return Array.isArray(result) ? undefined : result.rows[0];
}
