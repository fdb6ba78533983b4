import { createHash, randomUUID } from "node:crypto";
import { type Clock, systemClock } from "@quorate/runtime";
import { noticeQueueOf } from "../core/tries.ts";
import { BackendCalls } from "../store/backend-calls.ts";
import { backendTimeouts } from "../store/backend-options.ts";
import type {
  Admission,
  AdmissionRequest,
  Blockers,
  Contender,
  CoordinationStore,
  JoinRequest,
  ContenderKey,
  Renewal,
  Role,
  ContenderStatus,
  StoreCall,
  StoreSession,
} from "../store/coordination-store.ts";
import type { Guarantees } from "../store/guarantees.ts";
import { StoreError } from "../store/store-error.ts";
import { ConnectionPool } from "./connection-pool.ts";
import type { Connection, ConnectionSettings, Driver } from "./connection.ts";
import { Listener } from "./listener.ts";
import { DEFAULT_SCHEMA, type PostgresStoreOptions } from "./options.ts";
import { Poller, type QueueEvent } from "./poller.ts";
import { isMissingOrForbidden, isReadOnly, isRefusal } from "./refusals.ts";
import { schemaOf } from "./schema.ts";
import { readServerState } from "./server-state.ts";
import { hasStrings, literal, parseJson, selectJson, type SqlValue } from "./sql.ts";

const DEFAULT_MAX_CONNECTIONS = 4;
/** Each place takes an advisory lock, and `max_locks_per_transaction` is 64 by default. */
const MAX_PLACES_PER_TRANSACTION = 32;

const HAS_STANDBY = "current_setting('synchronous_standby_names') <> ''";

/** Implements each operation as one call of a function in `schema.ts`. */
export class PostgresStore implements CoordinationStore, AsyncDisposable {
  readonly #settings: ConnectionSettings;
  readonly #calls: BackendCalls;
  readonly #pool: ConnectionPool;
  readonly #poller: Poller;
  readonly #schema: string;
  readonly #createSchema: boolean;
  readonly #maxConnections: number;
  readonly #failover: PostgresStoreOptions["failover"];
  readonly #allowLostTicks: boolean | undefined;
  /** Whether a synchronous standby was configured when a session was last opened or renewed. */
  #hasStandby = true;
  #listener: Listener | undefined;
  /** Whether to use `LISTEN`. Unless it is configured, the first connection decides. */
  #listens: boolean | undefined;
  #isUpgradeRefused = false;
  /** False if the schema lacks `join_if_free`. Each new connection checks again. */
  #canDecide = true;

  constructor(driver: Driver, options: PostgresStoreOptions, clock: Clock = systemClock) {
    const { schema = DEFAULT_SCHEMA, createSchema = true, failover = "asynchronous" } = options;
    const { maxConnections = driver.isBorrowing ? 1 : DEFAULT_MAX_CONNECTIONS } = options;
    const backend = backendTimeouts(options);
    const label = `/* quorate-locks ${randomUUID()} */`;
    this.#settings = { driver, clock, timeoutMs: backend.requestTimeoutMs, label };
    this.#calls = new BackendCalls(clock, backend, isRefusal, isReadOnly);
    this.#pool = new ConnectionPool(this.#settings, maxConnections, (it) => this.#initialize(it));
    this.#poller = new Poller(this.#pool, schema, clock);
    this.#schema = schema;
    this.#createSchema = createSchema;
    this.#maxConnections = maxConnections;
    this.#listens = options.listen;
    this.#failover = failover;
    this.#allowLostTicks = options.allowLostTicks;
  }

  get guarantees(): Guarantees {
    const quorum = this.#failover === "synchronous" && this.#hasStandby;
    const fencing = quorum || this.#failover === "none";
    const guarantees = { fencing, fifo: true, quorum, clockDependent: true };
    if (fencing || this.#failover === "asynchronous") return guarantees;
    const caveat = 'failover is "synchronous", but synchronous_standby_names is empty';
    return { ...guarantees, caveat };
  }

  get atMostOnceRefusal(): string | undefined {
    const { fencing, caveat = 'failover is "asynchronous"' } = this.guarantees;
    if (fencing || this.#allowLostTicks) return undefined;
    return (
      `PostgreSQL cannot guarantee atMostOnce, because ${caveat}. Pass failover: "none" to ` +
      "createPostgresStore if no standby can take over, or allowLostTicks: true to accept the risk"
    );
  }

  async openSession(ttlMs: number, call?: StoreCall): Promise<StoreSession> {
    const id = randomUUID();
    const opening = `${this.#schema}.open_session(${literal(id)}, ${literal(ttlMs)})`;
    const query = `SELECT json_agg(${HAS_STANDBY})::text AS json FROM ${opening}`;
    const [hasStandby] = await this.#calls.run(call, async () =>
      parseJson(await this.#pool.query(query), isBoolean),
    );
    this.#hasStandby = hasStandby!;
    this.#pool.keepOpenFor(ttlMs);
    return { id, ttlMs };
  }

  async keepAlive(sessionId: string, call?: StoreCall): Promise<Renewal> {
    const id = literal(sessionId);
    // The schema may be from an earlier release, so this reads the table instead of a new function.
    const own = `(SELECT queue, id FROM ${this.#schema}.contenders WHERE session_id = ${id})`;
    const query = selectJson(`(
      SELECT ttl AS "ttlMs", (${selectJson(own)})::json AS contenders, ${HAS_STANDBY} AS "hasStandby"
      FROM ${this.#schema}.keep_alive(${id}) AS ttl WHERE ttl IS NOT NULL)`);
    const [renewal] = await this.#calls.run(call, async () =>
      parseJson(await this.#pool.query(query, "renewal"), isRenewal),
    );
    if (!renewal) return "expired";
    const { hasStandby, ...renewed } = renewal;
    this.#hasStandby = hasStandby;
    this.#pool.keepOpenFor(renewal.ttlMs);
    return renewed;
  }

  async closeSession(sessionId: string, call?: StoreCall): Promise<void> {
    await this.#call("close_session", [sessionId], isAnything, call);
  }

  async join(request: JoinRequest, call?: StoreCall): Promise<ContenderStatus | "refused"> {
    const { queue, sessionId, id, role, metadata, blockers } = request;
    const values = [queue, sessionId, id, role, metadata, blockers.roles, blockers.limit];
    const [row] = await this.#call("join_queue", values, isStanding, call);
    return row ? { token: BigInt(row.ref), ref: row.ref, ahead: row.ahead } : "refused";
  }

  async joinIfFree(
    { places, metadata, totalPermits }: AdmissionRequest,
    call?: StoreCall,
  ): Promise<readonly Admission[] | "busy" | "undecided" | "refused"> {
    if (!this.#canDecide || places.length > MAX_PLACES_PER_TRANSACTION) return "undecided";
    const { sessionId, role } = places[0]!;
    const queues = places.map(({ queue }) => queue);
    const lists = [queues, queues.map(noticeQueueOf), places.map(({ id }) => id)];
    const values = [...lists, sessionId, role, metadata, totalPermits];
    try {
      const rows = await this.#call("join_if_free", values, isStanding, call);
      // The function returns a row for each admitted place, or one row with a verdict as its `ref`.
      const verdict = rows[0]?.ref;
      if (verdict === "busy" || verdict === "undecided") return verdict;
      if (rows.length < places.length) return "refused";
      return rows.map(({ ref, ahead }) => ({ token: BigInt(ref), ref, alongside: ahead }));
    } catch (error) {
      if (!(error instanceof StoreError) || !isMissingOrForbidden(error.cause)) throw error;
      this.#canDecide = false;
      return "undecided";
    }
  }

  async standing(
    { queue, sessionId, id }: ContenderKey,
    { roles, limit }: Blockers,
    call?: StoreCall,
  ): Promise<Pick<ContenderStatus, "ahead"> | "gone"> {
    const values = [queue, sessionId, id, roles, limit];
    const [row] = await this.#call("standing", values, isStanding, call);
    return row ? { ahead: row.ahead } : "gone";
  }

  async leave(place: ContenderKey, token: bigint | undefined, call?: StoreCall): Promise<void> {
    const values = [place.queue, place.sessionId, place.id, token ?? null];
    await this.#call("leave_queue", values, isAnything, call);
  }

  async contenders(queue: string, limit: number, call?: StoreCall): Promise<readonly Contender[]> {
    const rows = await this.#call("contenders_of", [queue, limit], isContender, call);
    return rows.map(({ ref, id, session_id: sessionId, role, metadata }) => {
      return { queue, sessionId, id, role: role as Role, token: BigInt(ref), ref, metadata };
    });
  }

  async whenGone(queue: string, ref: string, call?: StoreCall): Promise<void> {
    await this.#wait({ kind: "gone", key: ref }, call, async () => {
      const [leftMs] = await this.#call("time_left", [queue, ref], isNumberOrNull, call);
      // An expiry is notified only when a call deletes the session, so check just after it is due.
      return typeof leftMs === "number" ? Math.max(0, leftMs) + 1 : "over";
    });
  }

  async whenJoined(queue: string, call?: StoreCall): Promise<void> {
    await this.#wait({ kind: "joined", key: queue }, call, async () => {
      const contenders = await this.contenders(queue, 1, call);
      return contenders.length > 0 ? "over" : this.#calls.pollMs;
    });
  }

  async readRecord(queue: string, call?: StoreCall): Promise<string | undefined> {
    const [record] = await this.#call("read_record", [queue], isStringOrNull, call).catch(
      (error: unknown) => this.#rethrowRecordError(error),
    );
    return record ?? undefined;
  }

  async writeRecord(
    { queue, sessionId, id }: ContenderKey,
    token: bigint,
    record: string,
    call?: StoreCall,
  ): Promise<"written" | "gone"> {
    const values = [queue, sessionId, id, token, record];
    const [isWritten] = await this.#call("write_record", values, isBoolean, call).catch(
      (error: unknown) => this.#rethrowRecordError(error),
    );
    return isWritten ? "written" : "gone";
  }

  /**
   * Aborts all waits, lets queries in flight finish, and closes the store's connections. Open
   * sessions are left to expire. Idempotent.
   */
  async stop(): Promise<void> {
    this.#calls.close();
    this.#listener?.close();
    await this.#pool.close();
  }

  /** Same as `stop`. */
  async close(): Promise<void> {
    await this.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #call<Item>(
    name: string,
    values: readonly SqlValue[],
    isItem: (item: unknown) => item is Item,
    call: StoreCall | undefined,
  ): Promise<Item[]> {
    return this.#calls.run(call, async () => {
      const query = selectJson(`${this.#schema}.${name}(${values.map(literal).join(", ")})`);
      return parseJson(await this.#pool.query(query), isItem);
    });
  }

  async #wait(
    event: QueueEvent,
    call: StoreCall | undefined,
    check: () => Promise<"over" | number>,
  ): Promise<void> {
    await this.#calls.wait(call, { listen: (wake) => this.#subscribe(event, wake), look: check });
  }

  async #subscribe(event: QueueEvent, wake: () => void): Promise<() => void> {
    if (this.#listens === undefined) await this.#pool.query("SELECT 1");
    this.#calls.checkOpen();
    if (!this.#listens) return this.#poller.subscribe(event, wake);
    if (!this.#listener || this.#listener.isClosed) this.#listener = new Listener(this.#settings);
    return this.#listener.listen(channelOf(this.#schema, event), wake);
  }

  /** Runs on every new connection, because it may lead to another server after a failover. */
  async #initialize(connection: Connection): Promise<void> {
    const server = await readServerState(connection, this.#schema, this.#settings.label);
    // A blocked backend, such as one that waits for a standby, outlives its closed connection.
    // Replacing such connections without limit would use up the server's `max_connections`.
    if (server.activeQueries >= 2 * this.#maxConnections) {
      const message = `${server.activeQueries} earlier queries are still blocked in PostgreSQL`;
      throw new StoreError("unreachable", `${message}; check its locks and synchronous standbys`);
    }
    this.#listens ??= server.isDirect;
    this.#canDecide = true;
    if (!this.#createSchema) return;
    if (server.schema === "missing") await connection.query(schemaOf(this.#schema));
    if (server.schema === "outdated" && !this.#isUpgradeRefused) await this.#upgrade(connection);
  }

  /** Locks work on an outdated schema, so a missing privilege must not stop them. */
  async #upgrade(connection: Connection): Promise<void> {
    try {
      await connection.query(schemaOf(this.#schema));
    } catch (error) {
      if (!isMissingOrForbidden(error)) throw error;
      this.#isUpgradeRefused = true;
    }
  }

  #rethrowRecordError(error: unknown): never {
    if (!(error instanceof StoreError) || !isMissingOrForbidden(error.cause)) throw error;
    const schema = this.#schema;
    const message =
      `cannot use the records that locks.once needs: ${error.message}. Run the SQL from ` +
      `postgresSchema("${schema}") as the schema's owner, and grant this role SELECT, INSERT, ` +
      `UPDATE and DELETE on all tables in ${schema}`;
    throw new StoreError("refused", message, { cause: error.cause });
  }
}

/** Must match the channel names that `tell_gone` and `join_queue` notify. */
function channelOf(schema: string, { kind, key }: QueueEvent): string {
  if (kind === "gone") return `${schema}_g_${BigInt(key)}`;
  return `${schema}_j_${createHash("sha256").update(key).digest("hex").slice(0, 32)}`;
}

const hasRef = hasStrings("ref");
const isPlace = hasStrings("queue", "id");
const isContender = hasStrings("ref", "id", "session_id", "role", "metadata");

function isStanding(item: unknown): item is { ref: string; ahead: string[] } {
  return hasRef(item) && Array.isArray(Reflect.get(item, "ahead"));
}

function isRenewal(item: unknown): item is Exclude<Renewal, "expired"> & { hasStandby: boolean } {
  const { ttlMs, contenders } = Object(item) as Record<string, unknown>;
  return typeof ttlMs === "number" && Array.isArray(contenders) && contenders.every(isPlace);
}

function isNumberOrNull(item: unknown): item is number | null {
  return item === null || typeof item === "number";
}

function isStringOrNull(item: unknown): item is string | null {
  return item === null || typeof item === "string";
}

function isBoolean(item: unknown): item is boolean {
  return typeof item === "boolean";
}

function isAnything(_item: unknown): _item is unknown {
  return true;
}
