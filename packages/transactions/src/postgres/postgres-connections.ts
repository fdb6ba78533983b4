/** The connections of a pool, and the role and schema that the library uses on them. */
import { emitWarning } from "@quorate/runtime/internal";
import { systemClock, withTimeout } from "@quorate/runtime";
import { ConnectionSource, type Lease } from "../sql/connection-source.ts";
import { TransactionsError } from "../transactions-error.ts";
import { isServerError, type PostgresClient, type PostgresPool } from "./postgres-client.ts";
import { borrow, extraConnectionsOf, validatePool } from "./postgres-driver.ts";

/** The state of a pool's connections before any transaction has changed it. */
export interface Session {
  readonly database: string;
  readonly sessionUser: string;
  readonly currentUser: string;
  /** The setting `role`, which is `none` unless the pool sets it. */
  readonly role: string;
  readonly searchPath: string;
  readonly isStandby: string;
  /** The setting `synchronous_commit`, or `on` if that is `off`. */
  readonly durableCommit: string;
  /** The setting `synchronous_standby_names`, which can change while the server runs. */
  readonly synchronousStandbys: string;
}

interface PoolState {
  readonly source: ConnectionSource<PostgresClient>;
  /** The quoted schema of each of the library's tables. */
  readonly schemas: Map<string, string>;
  /** Read from the first connection that is used. */
  session?: Session;
  /** When `session.synchronousStandbys` must be read again. */
  refreshAtMs: number;
  hasWarned?: boolean;
}

/** A change to the server's synchronous standbys is noticed after this time. */
const REFRESH_MS = 1_000;
/** Timeout for comparing an extra connection with the pool's. */
const VERIFY_TIMEOUT_MS = 10_000;
/** The session properties in which an extra connection must match the pool's connections. */
const IDENTITY = ["database", "sessionUser", "currentUser", "searchPath", "isStandby"] as const;

const READ_SESSION = `select current_database()::text as "database",
  session_user::text as "sessionUser", current_user::text as "currentUser",
  current_setting('role') as "role", current_setting('search_path') as "searchPath",
  pg_is_in_recovery()::text as "isStandby",
  current_setting('synchronous_standby_names') as "synchronousStandbys",
  coalesce(nullif(current_setting('synchronous_commit'), 'off'), 'on') as "durableCommit"`;

const LOCATE_TABLES = `select relname::text as name, relnamespace::regnamespace::text as schema
  from pg_catalog.pg_class
  where relname >= 'quorate_' and relname < 'quorate\`' and pg_table_is_visible(oid)`;

const states = new WeakMap<PostgresPool, PoolState>();

/** Returns the one source of the pool's connections. */
export function sourceOf(pool: PostgresPool): ConnectionSource<PostgresClient> {
  return stateOf(pool).source;
}

/** Returns the pool's session. May query `client`, which must not be in a transaction. */
export async function sessionOf(pool: PostgresPool, client: PostgresClient): Promise<Session> {
  const state = stateOf(pool);
  if (state.session && systemClock.now() < state.refreshAtMs) return state.session;
  state.refreshAtMs = systemClock.now() + REFRESH_MS;
  const current = await readSession(client);
  if (!state.session) await locateTables(pool, client);
  const { synchronousStandbys } = current;
  return (state.session = { ...(state.session ?? current), synchronousStandbys });
}

/**
 * Runs the library's own statements, outside a transaction and with a deadline.
 *
 * @throws {TransactionsError} `unavailable` after the deadline.
 */
export function withClient<T>(
  pool: PostgresPool,
  purpose: "control" | "completion",
  work: (client: PostgresClient, session: Session) => Promise<T>,
): Promise<T> {
  const call = async (client: PostgresClient): Promise<T> =>
    work(client, await sessionOf(pool, client));
  return sourceOf(pool).use(purpose, call, isServerError);
}

/**
 * Returns the name of one of the library's objects with its schema, so that it does not depend on
 * the `search_path` that a transaction sets. Call it after `ensureSchema`, or while holding a
 * connection. The name of a table that was not found is returned unchanged.
 *
 * @param table The table in whose schema the object is, if the object is a function.
 */
export function qualified(pool: PostgresPool, name: string, table: string = name): string {
  const schema = states.get(pool)?.schemas.get(table);
  return schema === undefined ? name : `${schema}.${name}`;
}

/** Records the schemas in which `client` finds the library's tables. */
export async function locateTables(pool: PostgresPool, client: PostgresClient): Promise<void> {
  const { rows } = await client.query(LOCATE_TABLES);
  for (const { name, schema } of rows) stateOf(pool).schemas.set(String(name), String(schema));
}

function stateOf(pool: PostgresPool): PoolState {
  const known = states.get(pool);
  if (known) return known;
  validatePool(pool);
  const open = extraConnectionsOf(pool);
  const driver = { borrow: () => borrow(pool), open: open && (() => openVerified(state, open)) };
  const state: PoolState = {
    source: new ConnectionSource(driver, systemClock),
    schemas: new Map(),
    refreshAtMs: 0,
  };
  states.set(pool, state);
  return state;
}

/** Opens an extra connection, and rejects it unless its session equals the pool's. */
async function openVerified(
  state: PoolState,
  open: () => Promise<Lease<PostgresClient>>,
): Promise<Lease<PostgresClient>> {
  const expected = state.session;
  if (!expected) throw new TransactionsError("unavailable", "the pool has not connected yet");
  const lease = await open();
  try {
    const read = (): Promise<Session> => readSession(lease.connection);
    const actual = await withTimeout(systemClock, VERIFY_TIMEOUT_MS, new AbortController(), read);
    const field = IDENTITY.find((name) => actual[name] !== expected[name]);
    if (field === undefined) return lease;
    const message =
      `a connection with the pool's options has the ${field} ${actual[field]} instead of ` +
      `${expected[field]}, so transactions must wait for the pool when it is full`;
    if (!state.hasWarned) emitWarning("QUORATE_POSTGRES_SESSION", message, { setting: field });
    state.hasWarned = true;
    throw new TransactionsError("unsuitable", message);
  } catch (error) {
    lease.release(true);
    throw error;
  }
}

async function readSession(client: PostgresClient): Promise<Session> {
  const { rows } = await client.query(READ_SESSION);
  return rows[0] as unknown as Session;
}
