/** Connects a pool of `mysql2/promise` to a `ConnectionSource`. */
import type { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import { systemClock } from "@quorate/runtime";
import { type ConnectionDriver, ConnectionSource, type Lease } from "../sql/connection-source.ts";
import { type MysqlConnection, type MysqlPool, rowsOf } from "./mysql-client.ts";

interface PooledConnection extends MysqlConnection {
  /** The underlying connection with callbacks. */
  readonly connection?: { readonly stream?: Partial<Socket> };
  release(): void;
  destroy(): void;
  on(event: "error", listener: (error: Error) => void): unknown;
  off(event: "error", listener: (error: Error) => void): unknown;
}

/** The pool with callbacks that a pool of `mysql2/promise` wraps. */
interface CorePool extends EventEmitter {
  readonly config: { readonly connectionConfig: { readonly stream?: unknown } };
  readonly _closed?: boolean;
  promise(): MysqlPool;
}

/** Errors also reach the query in flight. Without a listener they would crash the process. */
const ignore = (): void => {};

const instances = new WeakMap<MysqlPool, MysqlConnections>();

/** Returns the connections of `pool`, which all participants and decision stores share. */
export function connectionsOf(pool: MysqlPool): MysqlConnections {
  return instances.getOrInsertComputed(pool, () => new MysqlConnections(pool));
}

/**
 * Runs the library's own statements on a connection, with the deadline of `purpose`.
 *
 * @param isHarmless Returns whether the connection can be reused after an error. By default it is
 * closed.
 */
export function withConnection<T>(
  pool: MysqlPool,
  purpose: "control" | "completion",
  work: (connection: MysqlConnection) => Promise<T>,
  isHarmless?: (error: unknown) => boolean,
): Promise<T> {
  return connectionsOf(pool).source.use(purpose, work, isHarmless);
}

/** The connections of one pool, and the server, user and database that they reach. */
export class MysqlConnections {
  readonly source: ConnectionSource<MysqlConnection>;
  /** When a connection was last closed, on the monotonic clock. */
  closedAtMs: number = -Infinity;
  readonly #pool: MysqlPool;
  #database = "";
  /** Identifies the server and the user. */
  #login: string | undefined;
  /** Whether `#login` must be read from the pool's next connection. */
  #isLoginStale = true;

  constructor(pool: MysqlPool) {
    this.#pool = pool;
    const core = copyableCoreOf(pool);
    const driver: ConnectionDriver<MysqlConnection> = {
      borrow: () => this.#borrow(),
      open: core && (() => this.#open(core)),
    };
    this.source = new ConnectionSource(driver, systemClock);
  }

  /**
   * The database of the pool's first connection, or `""` for none. A later `USE` by the application
   * does not change it. Valid once a connection has been acquired.
   */
  get database(): string {
    return this.#database;
  }

  /** Qualifies a table's name with `database`, for a statement that also has `?` placeholders. */
  table(name: string): string {
    // mysql2 may take a question mark in a quoted name for a placeholder.
    if (this.#database === "" || this.#database.includes("?")) return name;
    return `\`${this.#database.replaceAll("`", "``")}\`.${name}`;
  }

  /**
   * Returns a function that terminates the session on the server. Closing the socket is not enough:
   * a statement that waits for a row would continue to wait, holding its transaction's locks.
   */
  killerOf({ threadId }: MysqlConnection): () => void {
    const login = this.#login;
    const sinceMs = systemClock.now();
    const kill = async (connection: MysqlConnection): Promise<void> => {
      // After a failover or a restart, the ID may belong to another session.
      if ((await identify(connection)).login !== login) {
        this.#isLoginStale = true;
        return;
      }
      // An uptime shorter than the time since `killerOf` was called reveals a restart.
      const [uptime] = await rowsOf(connection, "show global status like 'Uptime'");
      if ((Number(uptime?.["Value"]) + 1) * 1_000 < systemClock.now() - sinceMs) return;
      // The session may have ended already.
      await connection.query(`kill connection ${Number(threadId)}`).catch(ignore);
    };
    // If this fails, the statement ends at the server's lock wait timeout.
    return () => void this.source.use("control", kill).catch(ignore);
  }

  async #borrow(): Promise<Lease<MysqlConnection>> {
    const connection = (await this.#pool.getConnection()) as PooledConnection;
    connection.on("error", ignore);
    if (this.#isLoginStale || this.#database === "") {
      const { login, database } = await identify(connection).catch((error: unknown) => {
        this.#close(connection);
        throw error;
      });
      this.#login = login;
      this.#isLoginStale = false;
      this.#database ||= database;
    }
    const release = (isBroken: boolean): void => {
      if (isBroken) return this.#close(connection);
      connection.off("error", ignore);
      connection.release();
    };
    return { connection, release };
  }

  async #open(core: CorePool): Promise<Lease<MysqlConnection>> {
    if (core["_closed"] || this.#login === undefined) throw new Error("the pool is not in use");
    const connection = (await copyOf(core).getConnection()) as PooledConnection;
    connection.on("error", ignore);
    connection.connection?.stream?.unref?.();
    try {
      // The application's listeners may set up the session.
      core.emit("connection", connection.connection);
      core.emit("acquire", connection.connection);
      const { login, database } = await identify(connection);
      if (login === this.#login && database === this.#database) {
        return { connection, release: () => this.#close(connection) };
      }
      // The pool itself may have moved to another server.
      this.#isLoginStale = true;
      throw new Error("an extra connection reached another server, user or database");
    } catch (error) {
      this.#close(connection);
      throw error;
    }
  }

  #close(connection: PooledConnection): void {
    this.closedAtMs = systemClock.now();
    connection.destroy();
    // mysql2 only half-closes the socket, which a server that does not respond would keep open.
    connection.connection?.stream?.destroy?.();
  }
}

async function identify(
  connection: MysqlConnection,
): Promise<{ readonly login: string; readonly database: string }> {
  const [row] = await rowsOf(
    connection,
    `select database() as db, concat_ws(' ',
       hex(@@hostname), @@port, @@server_id, hex(@@datadir), hex(current_user())) as login`,
  );
  const database = row?.["db"];
  return { login: String(row?.["login"]), database: typeof database === "string" ? database : "" };
}

/** Returns `undefined` for a wrapper, a pool cluster, or a pool with one fixed stream. */
function copyableCoreOf(pool: MysqlPool): CorePool | undefined {
  const core = (pool as { readonly pool?: Partial<CorePool> }).pool;
  const settings = core?.config?.connectionConfig;
  if (!settings || typeof core.promise !== "function") return undefined;
  if (typeof settings.stream === "object" && settings.stream !== null) return undefined;
  return core as CorePool;
}

/** Creates a pool for one connection. It has no timer, so it needs no `end()`. */
function copyOf(core: CorePool): MysqlPool {
  const settings = core.config.connectionConfig;
  const connectionConfig: unknown = Object.create(
    Object.getPrototypeOf(settings) as object,
    Object.getOwnPropertyDescriptors(settings),
  );
  const config = { connectionConfig, connectionLimit: 1, maxIdle: 1 };
  const Pool = core.constructor as new (options: { readonly config: object }) => CorePool;
  return new Pool({ config }).promise();
}
