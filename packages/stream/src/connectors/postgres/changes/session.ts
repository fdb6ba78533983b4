import type { Socket } from "node:net";
import type { Clock, Timer } from "@quorate/runtime";
import type { Client, Connection, FieldDef, Pool, QueryConfig, QueryResult } from "pg";
import { StreamError } from "../../../base/stream-error.ts";
import { CONNECTION_ADVICE, withAdvice } from "../transactions.ts";
import type { Tuple } from "./pgoutput.ts";
import type { ValueParser } from "./row-parser.ts";

/** The socket is paused once this much input waits for the pipeline. It bounds a batch. */
const MAX_PENDING_BYTES = 128 * 1_024;

/** The user's type parsers must not affect the connector's own queries. */
const AS_TEXT = { getTypeParser: () => String };

/** Receives the response to a command while it arrives. An exception fails the session. */
interface Receiver {
  onFields?(fields: readonly FieldDef[]): void;
  onRow?(tuple: Tuple): void;
  onCopyData?(bytes: Buffer): void;
}

export function quoteName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export const INSUFFICIENT_PRIVILEGE = "42501";
export const LOCK_NOT_AVAILABLE = "55P03";

export function noResponse(timeoutMs: number): StreamError {
  return new StreamError(
    "unavailable",
    `PostgreSQL did not respond within timeoutMs (${timeoutMs})`,
  );
}

export function sqlStateOf(error: unknown): unknown {
  return (Object(error) as { readonly code?: unknown }).code;
}

/**
 * A dedicated PostgreSQL connection. It is opened with a pool's settings, but does not count toward
 * the pool's size. It never reconnects: after the first failure, the caller needs a new session.
 *
 * All uses of undocumented parts of `pg` are in this class.
 */
export class Session {
  /** The first failure, which has closed the connection. */
  failure: unknown;
  /** The ID of the server process, once `watch` has been called. */
  pid: string | undefined;
  /** The function that the user called, for messages. */
  readonly caller: string;
  readonly #pool: Pool;
  readonly #client: Client;
  /** The bytes that `stream` has passed to its receiver since it last yielded. */
  #pendingBytes = 0;
  #timer: Timer | undefined;
  /** The second connection, through which `watch` checks on the server process of this one. */
  #observer: Session | undefined;
  /** Whether `wake` was called since `stream` last yielded, so that no call is missed. */
  #isWoken = false;
  #onWake: (() => void) | undefined;

  constructor(pool: Pool, caller: string, config: { readonly replication?: "database" } = {}) {
    const { Client: PoolClient } = pool as unknown as { Client: typeof Client };
    this.caller = caller;
    this.#pool = pool;
    this.#client = new PoolClient({
      fallback_application_name: "quorate-stream",
      keepAlive: true,
      ...pool.options,
      password: pool.options.password, // Not enumerable
      query_timeout: 0,
      pipeline: false,
      ...config,
    });
    this.#client.on("error", (error) => this.fail(error));
  }

  get isPaused(): boolean {
    return this.#pendingBytes >= MAX_PENDING_BYTES;
  }

  async connect(): Promise<void> {
    if (this.failure) throw this.failure;
    await this.#client.connect().catch((error: unknown) => {
      throw withAdvice(error, CONNECTION_ADVICE);
    });
  }

  /** Runs the pool's hooks for new clients, which may set a search path, a time zone or parsers. */
  async runHooks(): Promise<void> {
    const options = this.#pool.options as { onConnect?(client: Client): unknown };
    await options.onConnect?.(this.#client);
    await Promise.all(this.#pool.listeners("connect").map(async (hook) => hook(this.#client)));
  }

  /**
   * Starts a watchdog for a connection that breaks silently. If a command causes no traffic for
   * `timeoutMs`, a second connection looks up the server process in `pg_stat_activity`. The session
   * fails if that process is gone or is waiting for this client. Otherwise the command is only
   * slow, and may take any time. If the lookup fails, it is repeated after the next `timeoutMs`.
   */
  async watch(clock: Clock, timeoutMs: number): Promise<void> {
    const { pid } = await this.command<"pid">("SELECT pg_backend_pid() AS pid");
    this.pid = pid;
    const client = this.#client as Client & { readonly readyForQuery: boolean };
    const socket = client.connection.stream as Socket;
    const traffic = (): number => socket.bytesRead + socket.bytesWritten;
    const check = async (before: number): Promise<void> => {
      // Silence is expected if no command is running, or if this side has stopped reading.
      if (client.readyForQuery || this.isPaused || traffic() !== before) return;
      const other = (this.#observer = new Session(this.#pool, this.caller));
      await other.connect();
      const working = await other.select(`SELECT FROM pg_stat_activity
        WHERE pid = ${pid} AND coalesce(wait_event, '') NOT IN ('ClientRead', 'ClientWrite')`);
      other.close();
      if (working.length === 0 && traffic() === before) this.fail(noResponse(timeoutMs));
    };
    const schedule = (before: number): void => {
      this.#timer = clock.setTimer(timeoutMs, () => {
        this.#observer?.close();
        check(before).catch(() => {});
        schedule(traffic());
      });
    };
    if (!this.failure) schedule(traffic());
  }

  parserOf(oid: number): ValueParser {
    // The declarations of `pg` list only the built-in OIDs.
    const types: { getTypeParser(oid: number, format: "text"): ValueParser } = this.#client;
    return types.getTypeParser(oid, "text");
  }

  /** Runs a statement, and returns its rows as text. */
  query<Column extends string>(config: QueryConfig): Promise<QueryResult<Record<Column, string>>> {
    return this.#client.query({ ...config, types: AS_TEXT });
  }

  /** Runs a command, and returns its first row as text. */
  async command<Column extends string>(text: string): Promise<Record<Column, string>> {
    const { rows } = await this.query<Column>({ text });
    return rows?.[0] as Record<Column, string>;
  }

  /** Runs a query, and returns its rows as JSON values. */
  async select<Rows extends readonly unknown[]>(query: string): Promise<Rows> {
    const text = `SELECT coalesce(json_agg(found), '[]') AS json FROM (${query}) found`;
    return JSON.parse((await this.command<"json">(text)).json) as Rows;
  }

  /**
   * Runs a command, and passes its response to `receiver` as it arrives. Yields after new input or
   * a call of `wake`, and a last time when the command has finished.
   *
   * At each yield, the caller must take everything that `receiver` has collected. Backpressure
   * relies on that: the socket pauses after `MAX_PENDING_BYTES`, and each yield resets the count.
   */
  async *stream(text: string, receiver: Receiver): AsyncGenerator<void> {
    const { stream } = this.#client.connection;
    let isDone = false;
    const toHandler =
      <Body>(receive: (message: Body) => unknown) =>
      (message: Body & { readonly length?: number }): void => {
        if (this.failure) return;
        try {
          receive(message);
        } catch (error) {
          this.fail(error);
        }
        this.#pendingBytes += message.length ?? 0;
        if (this.isPaused) stream.pause();
        this.wake();
      };
    // `pg` accepts any object with `submit` as a query, and calls its handlers for each message.
    const query = {
      submit: (connection: Connection) => connection.query(text),
      handleRowDescription: toHandler<{ fields: FieldDef[] }>(({ fields }) =>
        receiver.onFields?.(fields),
      ),
      handleDataRow: toHandler<{ fields: Tuple }>(({ fields }) => receiver.onRow?.(fields)),
      handleCopyData: toHandler<{ chunk: Buffer }>(({ chunk }) => receiver.onCopyData?.(chunk)),
      handleCommandComplete: () => {},
      handleReadyForQuery: toHandler(() => (isDone = true)),
      handleError: (error: unknown) => this.fail(error),
    };
    this.#client.query(query);
    for (let isLast = false; !isLast;) {
      if (!this.#isWoken) await new Promise<void>((resolve) => (this.#onWake = resolve));
      if (this.failure) throw this.failure;
      this.#isWoken = false;
      this.#pendingBytes = 0;
      stream.resume();
      // Read before the yield: if the command finishes during it, its last rows need another one.
      isLast = isDone;
      yield;
    }
  }

  /** Makes `stream` yield even if no input has arrived. */
  wake(): void {
    this.#isWoken = true;
    this.#onWake?.();
    this.#onWake = undefined;
  }

  sendCopyData(bytes: Buffer): void {
    const connection = this.#client.connection as Connection & {
      sendCopyFromChunk(bytes: Buffer): void;
    };
    connection.sendCopyFromChunk(bytes);
  }

  /** Closes the connection without waiting for the server. Pending calls reject. */
  fail(error: unknown): void {
    this.failure ??= error;
    this.#timer?.cancel();
    this.#observer?.close();
    this.#client.connection.stream.destroy();
    this.wake();
  }

  close(): void {
    this.fail(new Error("the connection was closed"));
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
