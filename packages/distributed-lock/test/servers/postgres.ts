import { noPostgres, startPostgres } from "@quorate/servers";
import pg from "pg";
import postgres4 from "postgres";
import postgres3 from "postgres-3";
import type { CoordinationStore } from "../../src/index.ts";
import { createPostgresStore, type PostgresStoreOptions } from "../../src/postgres/index.ts";
import type { OpenedStore, ServerKind } from "./server.ts";

export const POSTGRES: ServerKind = {
  name: "PostgreSQL",
  missing: noPostgres,
  minTtlMs: 1_000,
  open: openStore,
  start: startPostgres,
};

/** An application's pool, and a store that was created from it. */
export interface Application extends OpenedStore, AsyncDisposable {
  /** Runs a query in the application's pool. */
  query(text: string): Promise<unknown>;
}

interface ClientSettings {
  readonly port: number;
  readonly max?: number;
  readonly user?: string;
  readonly database?: string;
}

export interface ClientKind {
  readonly name: string;
  open(settings: ClientSettings, options?: PostgresStoreOptions): Application;
}

/** Each client converts results in a way that would corrupt them if it applied to the store. */
const garble = (): string => "garbled";
const GARBLED_TYPES = {
  all: { to: 25, from: [16, 20, 25, 114], parse: garble, serialize: garble },
};

export const PG: ClientKind = {
  name: "pg",
  open(settings, options) {
    const types = { getTypeParser: () => garble };
    const pool = new pg.Pool({ ...configOf(settings.port), ...settings, types });
    const store = createPostgresStore(pool, options);
    return applicationOf(
      store,
      (text) => pool.query(text),
      () => pool.end(),
    );
  },
};

export const POSTGRES_JS_3: ClientKind = {
  name: "postgres.js 3",
  open(settings, options) {
    const transform = { column: garble, value: garble };
    const sql = postgres3({
      ...configOf(settings.port),
      ...settings,
      types: GARBLED_TYPES,
      transform,
    });
    // In this workspace, `import("postgres")` finds version 4.
    const store = createPostgresStore(sql, options, { postgres: postgres3 });
    return applicationOf(
      store,
      async (text) => sql.unsafe(text),
      () => sql.end(),
    );
  },
};

export const POSTGRES_JS_4: ClientKind = {
  name: "postgres.js 4",
  open(settings, options) {
    const transform = { column: garble, value: garble };
    const sql = postgres4({
      ...configOf(settings.port),
      ...settings,
      types: GARBLED_TYPES,
      transform,
    });
    const store = createPostgresStore(sql, options);
    return applicationOf(
      store,
      async (text) => sql.unsafe(text),
      () => sql.end(),
    );
  },
};

export const CLIENTS: readonly ClientKind[] = [PG, POSTGRES_JS_3, POSTGRES_JS_4];

/** Settings of postgres.js for several hosts. Its types do not allow the arrays that it accepts. */
export function hostsOf(ports: readonly number[]): ClientSettings {
  return { host: ports.map(() => "127.0.0.1"), port: ports } as unknown as ClientSettings;
}

export function poolOf(port: number, database = "postgres"): pg.Pool {
  return new pg.Pool({ ...configOf(port), database, max: 4 });
}

/** Runs `text` as the superuser on a connection of its own, and returns the rows. */
export async function runAsAdmin(port: number, text: string): Promise<Record<string, unknown>[]> {
  const client = new pg.Client(configOf(port));
  client.on("error", () => {});
  try {
    await client.connect();
    return (await client.query<Record<string, unknown>>(text)).rows;
  } finally {
    await client.end().catch(() => {});
  }
}

/** Opens a session and makes it a contender of `queue`. */
export async function joinQueue(store: CoordinationStore, queue: string) {
  const { id } = await store.openSession(600_000);
  const place = { queue, sessionId: id, id, role: "exclusive" } as const;
  const joined = await store.join({ ...place, metadata: "", blockers: { roles: "any", limit: 0 } });
  if (joined === "refused") throw new Error(`the join of ${queue} was refused`);
  return { ...joined, place };
}

export function configOf(port: number): {
  host: string;
  port: number;
  user: string;
  database: string;
} {
  return { host: "127.0.0.1", port, user: "postgres", database: "postgres" };
}

async function openStore(port: number, requestTimeoutMs = 5_000): Promise<OpenedStore> {
  return PG.open({ port }, { requestTimeoutMs });
}

function applicationOf(
  store: ReturnType<typeof createPostgresStore>,
  query: Application["query"],
  end: () => Promise<void>,
): Application {
  const close = async (): Promise<void> => {
    await store.close();
    await end();
  };
  return { store, query, close, [Symbol.asyncDispose]: close };
}
