/** Everything that depends on how `pg` implements its pools and clients. */
import { connect, type Socket } from "node:net";
import { describeValue } from "@quorate/runtime/options/internal";
import type { Lease } from "../sql/connection-source.ts";
import { TransactionsError } from "../transactions-error.ts";
import type { PostgresClient, PostgresPool } from "./postgres-client.ts";

/** A pooled client of `pg`. The optional members are absent from `pg-native` and from wrappers. */
interface PooledClient extends PostgresClient {
  release(destroy?: boolean): void;
  on(event: "error", listener: () => void): unknown;
  off(event: "error", listener: () => void): unknown;
  unref?(): void;
  readonly readyForQuery?: boolean;
  readonly processID?: unknown;
  readonly secretKey?: unknown;
  readonly host?: string;
  readonly port?: number;
  readonly connection?: { readonly stream?: Partial<Socket> };
}

/** The class `Pool` of `pg-pool`. */
interface PgPool extends PostgresPool {
  readonly options?: Readonly<Record<string, unknown>>;
  readonly Client?: unknown;
  readonly ending?: boolean;
  on(event: string, listener: (...values: unknown[]) => void): unknown;
  emit(event: string, ...values: unknown[]): unknown;
  end(): Promise<void>;
}

/** Timeout for opening an extra connection. */
const CONNECT_TIMEOUT_MS = 10_000;
/** Timeout for delivering a cancel request. The connection is closed afterwards in any case. */
const CANCEL_TIMEOUT_MS = 2_000;
/** Identifies a CancelRequest message in PostgreSQL's protocol. */
const CANCEL_REQUEST_CODE = 80_877_102;

/**
 * Clients whose running statement is cancelled when they are closed. A commit is never cancelled:
 * that would end its wait for a synchronous standby, and make it visible before it is replicated.
 */
export const cancellable: WeakSet<PostgresClient> = new WeakSet();

const ignore = (): void => {};

/** @throws {TransactionsError} `invalid-option` unless `pool` can be a `Pool` of `pg`. */
export function validatePool(pool: unknown): void {
  const found = describeOther(pool);
  if (found === undefined) return;
  const advice = "pass new pg.Pool({ connectionString })";
  const message = `pool must be a Pool of the package pg, not ${found}; ${advice}`;
  throw new TransactionsError("invalid-option", message);
}

/** Never includes the value, which may contain a password. */
function describeOther(pool: unknown): string | undefined {
  if (typeof pool === "string" || pool instanceof URL) return "a URL";
  if (Object(pool) !== pool) return describeValue(pool);
  const has = (name: string): boolean =>
    typeof (pool as Record<string, unknown>)[name] === "function";
  if (has("unsafe") && has("begin")) return "a postgres.js client, which is not supported";
  if (has("getConnection")) return "a MySQL pool";
  if (has("escapeLiteral") && has("setTypeParser")) return "a single Client";
  if (has("then")) return "a promise";
  if (has("connect") && !has("createQueryRunner")) return undefined;
  return "another object, such as an ORM or connection options";
}

/** Takes a connection from the pool. */
export function borrow(pool: PostgresPool): Promise<Lease<PostgresClient>> {
  return new Promise((resolve, reject) => {
    // A client without an error listener crashes the process when its connection breaks. The error
    // can arrive in the packet that completes the handshake, so a promise would be too late.
    pool.connect((error, client: PooledClient) => {
      if (error) return reject(error);
      client.on("error", ignore);
      const giveBack = (isBroken: boolean): void => {
        client.off("error", ignore);
        client.release(isBroken);
      };
      const release = (isBroken: boolean): void => {
        const mustCancel = cancellable.delete(client) && isBroken && client.readyForQuery === false;
        if (mustCancel) cancelStatement(pool, client, () => giveBack(true));
        else giveBack(isBroken);
      };
      resolve({ connection: client, release });
    });
  });
}

/**
 * Returns a function that opens a connection outside the pool, or `undefined` if the pool cannot be
 * copied. Each connection gets a pool of its own, so that `pg` applies all options and hooks.
 */
export function extraConnectionsOf(
  pool: PostgresPool,
): (() => Promise<Lease<PostgresClient>>) | undefined {
  const original = pool as PgPool;
  const Pool = poolClassOf(pool);
  if (!Pool || !original.options) return undefined;
  return async () => {
    if (original.ending) throw new TransactionsError("unavailable", "the pool has been ended");
    const single = new Pool({
      ...original.options,
      // The pool hides the password from enumeration.
      password: original.options?.["password"],
      Client: original.Client,
      max: 1,
      min: 0,
      connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
    });
    single.on("error", ignore);
    for (const event of ["connect", "acquire", "release", "remove"]) {
      single.on(event, (...values) => original.emit(event, ...values));
    }
    const lease = await borrow(single);
    const { connection } = lease;
    return {
      connection,
      release: (isBroken) => {
        // A server that never acknowledges the close must not keep the process alive.
        (connection as PooledClient).unref?.();
        lease.release(isBroken);
        single.end().catch(ignore);
      },
    };
  };
}

/**
 * Returns the class of `pg-pool` from which `pool` derives. A pool that overrides `connect` may
 * configure its connections in a way that cannot be copied.
 */
function poolClassOf(pool: PostgresPool): (new (options: object) => PgPool) | undefined {
  let owner: object | null = pool;
  while (owner && !Object.hasOwn(owner, "connect")) owner = Object.getPrototypeOf(owner);
  if (!owner || !Object.hasOwn(owner, "newClient")) return undefined;
  return owner.constructor as new (options: object) => PgPool;
}

/**
 * Sends a cancel request, because a backend that waits for a lock does not notice a closed socket.
 * `done` runs once the request is handled, since PgBouncer forwards it only for a connected client.
 */
function cancelStatement(pool: PostgresPool, client: PooledClient, done: () => void): void {
  const { processID, secretKey, host, port } = client;
  const { remoteAddress, remotePort } = client.connection?.stream ?? {};
  // The socket's address, because a host name may resolve to several servers.
  const address = host?.startsWith("/")
    ? { path: `${host}/.s.PGSQL.${port}` }
    : remoteAddress && remotePort && { host: remoteAddress, port: remotePort };
  const isTunneled = (pool as PgPool).options?.["stream"] !== undefined;
  if (!address || isTunneled || typeof processID !== "number" || typeof secretKey !== "number") {
    return done();
  }
  const request = Buffer.alloc(16);
  for (const [index, value] of [16, CANCEL_REQUEST_CODE, processID, secretKey].entries()) {
    request.writeInt32BE(value | 0, index * 4);
  }
  const socket = connect(address).on("error", ignore).on("close", done).resume();
  socket.setTimeout(CANCEL_TIMEOUT_MS, () => socket.destroy());
  socket.write(request);
}
