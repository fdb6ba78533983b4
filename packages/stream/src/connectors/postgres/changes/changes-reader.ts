import type { Clock, Timer } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import type { Pool } from "pg";
import type { SourceContext } from "../../../graph/connector.ts";
import { StreamError } from "../../../base/stream-error.ts";
import { reasonOf } from "../../shared/failures.ts";
import { blockedProcess } from "./blocked-process.ts";
import { ChangeLog, type ChangesBatch } from "./change-log.ts";
import { type LaterSnapshot, takeLaterSnapshot } from "./later-snapshot.ts";
import { Migrations } from "./migrations.ts";
import {
  type ChangesPosition,
  type OnMissed,
  parseLsn,
  positionLost,
  type TableStorage,
  type TrackedTable,
  withStartOver,
} from "./position.ts";
import {
  checkStillPublished,
  describePublished,
  publish,
  type PublishedTable,
} from "./publication.ts";
import type { DeclaredColumns, ValueParser } from "./row-parser.ts";
import { quoteText } from "../quote-text.ts";
import {
  INSUFFICIENT_PRIVILEGE,
  LOCK_NOT_AVAILABLE,
  noResponse,
  quoteName,
  Session,
  sqlStateOf,
} from "./session.ts";
import { checkReplaceable, markSlot, unmarkMissingSlot, unmarkSlot } from "./slot-marker.ts";
import { SlotStream } from "./slot-stream.ts";
import { checkSlot, dropSlot, identifyServer, lockSlot, readSlot } from "./slot.ts";
import { beginSnapshot, readRows, selectRows } from "./snapshot.ts";
import { readStorage } from "./storage.ts";
import {
  checkServer,
  checkTables,
  readBaseTypes,
  setupError,
  type Table,
  unlistedChild,
} from "./tables.ts";

export interface ReaderOptions {
  readonly caller: string;
  readonly slot: string;
  readonly tables: readonly string[];
  readonly publication: string;
  readonly failover?: boolean | undefined;
  readonly afterLoss?: "fail" | "go-on" | undefined;
  readonly warnAtRetainedBytes: number;
  readonly pollMs: number;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly checked?: CheckedTables;
}

/** Tables that the caller has checked and published, and whose schema it watches itself. */
export interface CheckedTables {
  readonly tables: readonly PublishedTable[];
  /** Only these columns are read, in `UTC_FORMATS`. */
  readonly declared: DeclaredColumns;
  /** Called before the first change from each partition. */
  readonly onPartition: (table: string, oid: number) => void;
}

/**
 * SQLSTATEs that do not fail `check`, because the real start may still succeed: too many
 * connections (53300), which the run being replaced will free, and a lock timeout, since the start
 * waits for locks.
 */
const INCONCLUSIVE_STATES: readonly unknown[] = ["53300", LOCK_NOT_AVAILABLE];

const GO_ON = 'To continue without the affected rows, set afterLoss: "go-on"';

type ReaderContext = Pick<SourceContext, "id" | "signal" | "hasDurableCheckpoints">;

/** The settings that determine the text of a value. */
const FORMAT_SETTINGS =
  "'TimeZone', 'DateStyle', 'IntervalStyle', 'extra_float_digits', 'bytea_output', 'lc_monetary', 'search_path'";
/** Makes the text of a value exact, and independent of the server's settings. */
export const UTC_FORMATS =
  "SET TimeZone = 'UTC'; SET DateStyle = 'ISO'; SET extra_float_digits = 1";
/** Lifts the limits for an application's queries, which a snapshot of a large table would exceed. */
export const NO_TIMEOUTS = `SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN (
  'statement_timeout', 'lock_timeout', 'transaction_timeout', 'idle_in_transaction_session_timeout',
  'idle_session_timeout')`;

/**
 * One attempt to read the tables. The replication connection carries the snapshot and the changes,
 * and an ordinary connection polls the server. Any failure ends the attempt, and the run restarts.
 */
export class ChangesReader {
  retainedBytes: number | undefined;
  /** The server process of the replication connection, until the snapshot is complete. */
  snapshotPid: string | undefined;
  readonly #pool: Pool;
  readonly #options: ReaderOptions;
  readonly #context: ReaderContext;
  readonly #sql: Session;
  readonly #replication: Session;
  readonly #isDurable: boolean;
  readonly #parserOf = (oid: number): ValueParser => this.#sql.parserOf(oid);
  readonly #onMissed: OnMissed = (table, command) => {
    const problem = `PostgreSQL sent no changes for ${table} when ${command}`;
    if (this.#options.afterLoss !== "go-on") throw positionLost(this.#slot, `${problem}. ${GO_ON}`);
    emitWarning("QUORATE_STREAM_MISSED_CHANGES", `${problem}, so the output may be outdated`, {
      table,
    });
  };
  #slot: string;
  /** The position at which streaming starts. It is unset until the snapshot is complete. */
  #start: ChangesPosition | undefined;
  #stream: SlotStream | undefined;
  /** The server process of the replication connection, while it may be waiting for a lock. */
  #waitingPid: string | undefined;
  /** The process that the last warning named as blocking the snapshot. */
  #blockingPid: number | undefined;
  #hasWarnedOfLocks = false;
  #timer: Timer | undefined;
  /**
   * The timer ticks that connecting or the current poll has taken. Unset between polls. While it is
   * set, no other poll starts, and the attempt fails once the ticks exceed `timeoutMs`.
   */
  #busyTicks: number | undefined = 0;
  /** Unset for views, which watch the schema themselves. */
  #migrations: Migrations | undefined;
  /** The connection of the latest snapshot after a migration. */
  #later: Session | undefined;
  /**
   * Whether the slot has the marker that allows a later run to replace it. The marker is set before
   * the snapshot, and removed once a checkpoint depends on the slot.
   */
  #isMarked = false;
  /** Whether the retained WAL was above `warnAtRetainedBytes` at the last poll. */
  #hasWarned = false;
  #closed: Promise<void> | undefined;

  constructor(
    pool: Pool,
    options: ReaderOptions,
    context: ReaderContext,
    start: ChangesPosition | undefined,
  ) {
    this.#pool = pool;
    this.#options = options;
    this.#context = context;
    this.#sql = new Session(pool, options.caller);
    this.#replication = new Session(pool, options.caller, { replication: "database" });
    this.#isDurable = context.hasDurableCheckpoints !== false;
    this.#slot = options.slot;
    this.#start = start;
  }

  async checkpointed(positions: ReadonlyMap<string, unknown>): Promise<void> {
    const position = positions.get("") as ChangesPosition | undefined;
    if (!position || !this.#isDurable) return;
    this.#stream?.acknowledge(parseLsn(position.lsn));
    if (!this.#isMarked) return;
    this.#isMarked = false;
    await unmarkSlot(this.#sql, this.#slot).catch((error: unknown) => this.#fail(error));
  }

  /** Runs the checks of a start instead of reading. Another run may be reading the slot. */
  async check(): Promise<void> {
    const { publication, tables: names, pollMs } = this.#options;
    const { signal } = this.#context;
    const replication = this.#replication;
    const onAbort = (): void => void this.#close();
    if (signal.aborted) return;
    signal.addEventListener("abort", onAbort);
    try {
      this.#scheduleTick();
      const version = await this.#connectSql();
      await this.#connectReplication(replication);
      // A server process that waits for a lock would outlive its connection.
      await replication.command(`SET lock_timeout = ${Math.ceil(pollMs)}`);
      if (this.#start) await checkStillPublished(replication, publication, this.#start);
      // The start itself emits the warnings.
      const tables = await checkTables(replication, names, () => {});
      await this.#checkChildren(replication, tables);
      if (this.#start) return;
      await checkReplaceable(replication, this.#slot);
      await replication.command("BEGIN");
      await publish(replication, publication, tables, version);
      await replication.command("ROLLBACK");
    } catch (error) {
      if (!signal.aborted && !INCONCLUSIVE_STATES.includes(sqlStateOf(error)))
        throw this.#explain(error);
    } finally {
      signal.removeEventListener("abort", onAbort);
      await this.#close();
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<ChangesBatch> {
    const { signal } = this.#context;
    const close = (): Promise<void> => (this.#closed ??= this.#close());
    const onAbort = (): void => void close();
    if (signal.aborted) return;
    signal.addEventListener("abort", onAbort);
    try {
      this.#scheduleTick();
      // `hasMore` keeps the source from counting as idle while it connects and waits for locks.
      yield { records: [], position: this.#start, hasMore: true };
      yield* this.#read();
    } catch (error) {
      if (!signal.aborted) throw this.#explain(error);
    } finally {
      signal.removeEventListener("abort", onAbort);
      await close();
    }
  }

  async *#read(): AsyncGenerator<ChangesBatch> {
    const { publication, tables, failover, checked, timeoutMs, clock } = this.#options;
    const replication = this.#replication;
    const version = await this.#connectSql();
    const pid = await this.#connectReplication(replication);
    if (checked) await replication.watch(clock, timeoutMs);
    this.#waitingPid = pid;
    this.#busyTicks = undefined;
    if (!this.#isDurable && !this.#start) this.#slot = this.#temporarySlot(pid);
    await lockSlot(replication, this.#slot, timeoutMs);
    const isResuming = this.#start !== undefined;
    this.snapshotPid = pid;
    this.#start ??= yield* this.#snapshot(version);
    this.#waitingPid = this.snapshotPid = undefined;
    const slotLsn = await checkSlot(replication, this.#start);
    const start = { ...this.#start, history: (await identifyServer(replication)).history };
    await checkStillPublished(replication, publication, start);
    if (!checked) this.#migrations = new Migrations(start, this.#onMissed);
    if (isResuming) {
      await unmarkSlot(replication, this.#slot);
      await checkTables(replication, tables);
      await this.#checkChildren(replication, start.tables);
      // Before any change is read, so that a restart does not get a little further each time.
      // Not on the replication connection: it would cache the tables' current definitions, and
      // then decode older changes with them.
      await this.#migrations?.check(this.#sql);
    }
    if (failover !== undefined && version >= 17 && !start.isTemporary)
      await replication.command(
        `ALTER_REPLICATION_SLOT ${quoteName(this.#slot)} (FAILOVER ${failover})`,
      );
    const types = {
      oids: await readBaseTypes(replication),
      parserOf: this.#parserOf,
      onMissed: this.#onMissed,
      ...checked,
    };
    yield { records: [], position: start, hasMore: true };
    const log = new ChangeLog(start, slotLsn, types);
    const stream = (this.#stream = new SlotStream(replication, log, clock));
    void this.#poll();
    const batches = stream.batches(start, publication);
    yield* (
      this.#migrations?.follow(batches, { stream, log, sql: this.#sql }, (earlier) =>
        this.#laterSnapshot(version, log, earlier),
      ) ?? batches
    );
  }

  /** A slot's name has at most 63 characters. */
  #temporarySlot(pid: string): string {
    return `${this.#options.slot.slice(0, 48)}_tmp_${pid}`;
  }

  async #laterSnapshot(
    version: number,
    log: ChangeLog,
    earlier: readonly TableStorage[],
  ): Promise<LaterSnapshot & Disposable> {
    const { caller, publication, clock, timeoutMs } = this.#options;
    const session = (this.#later = new Session(this.#pool, caller, { replication: "database" }));
    const pid = await this.#connectReplication(session);
    await session.watch(clock, timeoutMs);
    this.#waitingPid = this.snapshotPid = pid;
    const snapshot = await takeLaterSnapshot(session, {
      slot: this.#temporarySlot(pid),
      publication,
      version,
      earlier,
      tables: () => log.relations.tables,
      parserOf: this.#parserOf,
      onMissed: this.#onMissed,
    });
    this.#waitingPid = this.snapshotPid = undefined;
    return { ...snapshot, [Symbol.dispose]: () => session.close() };
  }

  /** Returns the server's major version. */
  async #connectSql(): Promise<number> {
    await this.#sql.connect();
    await this.#sql.runHooks();
    const version = await checkServer(this.#sql, this.#options.failover);
    // Compiling a poll's queries would cost far more than running them.
    await this.#sql.command("SET jit = off");
    if (this.#options.checked) await this.#sql.command(UTC_FORMATS);
    return version;
  }

  /** Returns the ID of the server process. */
  async #connectReplication(replication: Session): Promise<string> {
    const { timeoutMs } = this.#options;
    const { login, settings } = await this.#sql.command<"login" | "settings">(`
      SELECT session_user AS login, json_object_agg(name, setting) AS settings
      FROM pg_settings WHERE name IN (${FORMAT_SETTINGS})`);
    await replication.connect().catch((error: unknown) => {
      if (sqlStateOf(error) !== INSUFFICIENT_PRIVILEGE) throw error;
      throw setupError(this.#sql, "needs the replication privilege", [
        `ALTER ROLE ${quoteName(login)} REPLICATION`,
      ]);
    });
    await replication.command(`
      SELECT set_config(key, value, false) FROM json_each_text(${quoteText(settings)});
      ${NO_TIMEOUTS};
      SET row_security = off;
      SET jit = off;
      SET wal_sender_timeout = ${timeoutMs};
      SET tcp_keepalives_idle = ${Math.ceil(timeoutMs / 1_000)}`);
    return (await replication.command<"pid">("SELECT pg_backend_pid() AS pid")).pid;
  }

  async *#snapshot(version: number): AsyncGenerator<ChangesBatch, ChangesPosition> {
    const { publication, checked } = this.#options;
    const replication = this.#replication;
    const slot = this.#slot;
    const isTemporary = !this.#isDurable;
    const tables = checked?.tables ?? (await this.#publish(version));
    if (!isTemporary) await markSlot(replication, slot);
    this.#isMarked = !isTemporary;
    if (await dropSlot(replication, slot)) {
      this.#warn(
        "QUORATE_STREAM_SLOT_REPLACED",
        "has no checkpoint, so it is replaced and the tables are read again. This is expected after " +
          "an interrupted snapshot",
      );
    }
    const { history } = await identifyServer(replication);
    const { lsn, timeMs } = await beginSnapshot(replication, slot, isTemporary, tables);
    this.#waitingPid = undefined;
    const tracked: TrackedTable[] = [];
    for (const [at, table] of tables.entries()) {
      const published =
        checked?.tables[at] ?? (await describePublished(replication, publication, table, version));
      const { name, oid, membership, key, types } = published;
      tracked.push({ name, oid, membership, key, types });
      const declared = checked?.declared.get(name);
      const query = selectRows(published, declared);
      for await (const rows of readRows(replication, query, name, this.#parserOf, declared))
        yield {
          records: rows.map((row) => ({
            table: name,
            op: "insert",
            row,
            timeMs,
            isSnapshot: true,
          })),
          position: undefined,
          hasMore: true,
          isUnsorted: true,
          defersCheckpoints: true,
        };
    }
    const storage = await readStorage(replication, tracked);
    await replication.command("COMMIT");
    return { slot, isTemporary, history, tables: tracked, storage, lsn };
  }

  /** Decoding uses the catalog as of each change, so the publication must precede the slot. */
  async #publish(version: number): Promise<readonly Table[]> {
    const tables = await checkTables(this.#replication, this.#options.tables);
    await this.#checkChildren(this.#replication, tables);
    await publish(this.#replication, this.#options.publication, tables, version);
    return tables;
  }

  /** A query of a table includes the rows of its children, but its changes do not. */
  async #checkChildren(sql: Session, tables: readonly Pick<Table, "oid">[]): Promise<void> {
    const child = this.#options.afterLoss !== "go-on" && (await unlistedChild(sql, tables));
    if (!child) return;
    if (this.#start) throw positionLost(this.#slot, `it misses the rows of ${child}. ${GO_ON}`);
    throw setupError(sql, `would miss the rows of ${child}. Add it to tables`);
  }

  /** Silence is counted in ticks, so that a blocked event loop is not taken for an outage. */
  #scheduleTick(): void {
    const { clock, pollMs, timeoutMs } = this.#options;
    // The server must get several heartbeats within its wal_sender_timeout.
    const tickMs = Math.min(pollMs, timeoutMs / 4);
    this.#timer = clock.setTimer(tickMs, () => {
      if (this.#busyTicks !== undefined) this.#busyTicks++;
      if (Math.max(this.#busyTicks ?? 0, this.#stream?.missedHeartbeats ?? 0) * tickMs > timeoutMs)
        return this.#fail(noResponse(timeoutMs));
      this.#scheduleTick();
      this.#stream?.heartbeat();
      void this.#poll();
    });
  }

  async #poll(): Promise<void> {
    if (this.#busyTicks !== undefined || this.#closed) return;
    this.#busyTicks = 0;
    try {
      await this.#measureRetention();
      if (this.#waitingPid) await this.#warnIfBlocked();
      if (!this.#options.checked) await this.#warnIfBlocking();
      if (this.#stream && this.#start && !this.#options.checked) {
        const atMs = this.#options.clock.wallTime();
        const { lsn } = await this.#sql.command<"lsn">("SELECT pg_current_wal_flush_lsn() AS lsn");
        await checkStillPublished(this.#sql, this.#options.publication, this.#start);
        await this.#checkChildren(this.#sql, this.#start.tables);
        if (await this.#migrations?.check(this.#sql))
          this.#stream.expect({ lsn: parseLsn(lsn), atMs });
      }
      this.#busyTicks = undefined;
    } catch (error) {
      this.#fail(error instanceof StreamError ? error : (this.#sql.failure ?? error));
    }
  }

  async #measureRetention(): Promise<void> {
    const { warnAtRetainedBytes } = this.#options;
    this.retainedBytes = (await readSlot(this.#sql, this.#slot))?.retainedBytes ?? 0;
    const isHigh = this.retainedBytes > warnAtRetainedBytes;
    if (isHigh && !this.#hasWarned) {
      this.#warn(
        "QUORATE_STREAM_RETAINED_WAL",
        `retains ${this.retainedBytes} bytes of WAL, more than warnAtRetainedBytes ` +
          `(${warnAtRetainedBytes}). Look for a backlog, failing checkpoints or a long ` +
          "transaction, and set max_slot_wal_keep_size to protect the server's disk",
      );
    }
    this.#hasWarned = isHigh;
  }

  /**
   * Ignores the slot's advisory lock: waiting for it is normal in a takeover, and has a timeout.
   */
  async #warnIfBlocked(): Promise<void> {
    const [blocking] = await this.#sql.select<{ pid: number }[]>(`
      SELECT unnest(pg_blocking_pids(pid)) AS pid FROM pg_locks
      WHERE pid = ${this.#waitingPid} AND NOT granted AND locktype <> 'advisory'`);
    if (!blocking || blocking.pid === this.#blockingPid) return;
    const { pid } = blocking;
    this.#blockingPid = pid;
    const cause = pid
      ? `the open transaction of server process ${pid} (see pg_stat_activity)`
      : "a prepared transaction (see pg_prepared_xacts)";
    this.#warn("QUORATE_STREAM_SLOT_BLOCKED", `cannot start its snapshot until ${cause} ends`);
  }

  /**
   * Warns if the snapshot's table locks block another process. The snapshot is not aborted to
   * release them, because its rows have been delivered and it cannot resume.
   */
  async #warnIfBlocking(): Promise<void> {
    if (this.snapshotPid === undefined || this.#hasWarnedOfLocks) return;
    const pid = await blockedProcess(this.#sql, this.snapshotPid);
    if (pid === undefined) return;
    this.#hasWarnedOfLocks = true;
    this.#warn(
      "QUORATE_STREAM_SNAPSHOT_LOCKS",
      `blocks the server process ${pid}, and any query behind it, until its snapshot is read. ` +
        "Cancel that statement, or stop the pipeline",
    );
  }

  #warn(code: string, problem: string): void {
    const details = { operator: this.#context.id, slot: this.#slot };
    emitWarning(code, `the replication slot ${this.#slot} ${problem}`, details);
  }

  #explain(error: unknown): StreamError {
    const known = error instanceof StreamError ? error : this.#replication.failure;
    if (known instanceof StreamError) return this.#options.checked ? known : withStartOver(known);
    const message = `cannot read the replication slot ${this.#slot}: ${reasonOf(error)}`;
    return new StreamError("unavailable", message, { cause: error });
  }

  #fail(error: unknown): void {
    this.#replication.fail(error);
    this.#later?.fail(error);
    this.#sql.fail(error);
  }

  async #close(): Promise<void> {
    // A process that waits for a lock does not notice a closed socket, and would create the slot.
    if (this.#waitingPid && !this.#replication.failure) {
      this.#busyTicks ??= 0;
      const terminate = `SELECT pg_terminate_backend(${this.#waitingPid}, ${this.#options.timeoutMs})`;
      await this.#sql.command(terminate).catch(() => {});
      if (this.#isMarked) await unmarkMissingSlot(this.#sql, this.#slot).catch(() => {});
    }
    this.#timer?.cancel();
    this.#replication.close();
    this.#later?.close();
    this.#sql.close();
  }
}
