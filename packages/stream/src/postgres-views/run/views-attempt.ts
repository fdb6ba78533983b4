import { setImmediate } from "node:timers/promises";
import { pause } from "@quorate/runtime";
import { StreamError } from "../../base/stream-error.ts";
import { reasonOf } from "../../connectors/shared/failures.ts";
import type { ChangesBatch } from "../../connectors/postgres/changes/change-log.ts";
import {
  ChangesReader,
  type CheckedTables,
  NO_TIMEOUTS,
  UTC_FORMATS,
} from "../../connectors/postgres/changes/changes-reader.ts";
import {
  LOCK_NOT_AVAILABLE,
  noResponse,
  Session,
  sqlStateOf,
} from "../../connectors/postgres/changes/session.ts";
import { checkServer, checkTables } from "../../connectors/postgres/changes/tables.ts";
import { DURABLE_COMMIT } from "../../connectors/postgres/transactions.ts";
import { Dataflow } from "../core/dataflow.ts";
import { givingWay, type LockHolder } from "../database/giving-way.ts";
import { prepareInputs } from "../database/inputs.ts";
import { checkOutputs, type OutputTable } from "../database/output-checks.ts";
import { applyChanges, replaceRows } from "../database/output-writes.ts";
import { SchemaWatch } from "../database/schema-watch.ts";
import { CALLER } from "../database/setup-error.ts";
import type { StatusRow, WalPoint } from "../database/status-row.ts";
import { type Cut, LiveState } from "./live-state.ts";
import type { ViewsSettings } from "../definition/views-options.ts";
import type { ViewsProgress } from "./views-progress.ts";

/** While nothing changes, the schema, the epoch and the end of the WAL are read at this interval. */
const POLL_MS = 1_000;
const WARN_AT_RETAINED_BYTES = 2 ** 30;
const SLICE_RECORDS = 8;
const YIELD_MS = 20;
const BEGIN = `BEGIN ISOLATION LEVEL READ COMMITTED; SET CONSTRAINTS ALL DEFERRED; SELECT ${DURABLE_COMMIT}`;

/** A reading of the end of the WAL. Outputs that have reached it are current as of its time. */
interface Probe extends WalPoint {
  /** The number of calls of `caughtUp` before the reading. Reaching it resolves them. */
  readonly requests: number;
  /** The local monotonic time minus the server's time. */
  readonly offsetMs: number;
}

/** Builds the views from a snapshot, and keeps the outputs up to date until anything fails. */
export class ViewsAttempt {
  /**
   * Set if the attempt gave way: it ended itself to release locks that blocked the server process
   * with this PID.
   */
  gaveWayTo: number | undefined;
  readonly #settings: ViewsSettings;
  readonly #status: StatusRow;
  readonly #progress: ViewsProgress;
  readonly #sql: Session;
  readonly #state: LiveState;
  readonly #schema: SchemaWatch;
  readonly #ended = new AbortController();
  #outputs: readonly OutputTable[] = [];
  #reader: ChangesReader | undefined;
  #givesWay: boolean;
  #yieldedAtMs = -Infinity;

  /** @param rebuildGivesWay Whether the work up to the first commit gives way. Later work always does. */
  constructor(
    settings: ViewsSettings,
    status: StatusRow,
    progress: ViewsProgress,
    rebuildGivesWay: boolean,
  ) {
    this.#givesWay = rebuildGivesWay;
    this.#settings = settings;
    this.#status = status;
    this.#progress = progress;
    this.#sql = new Session(settings.pool, CALLER);
    const dataflow = new Dataflow(
      settings.outputs.map(({ plan }) => plan),
      settings.maxStateBytes,
      settings.outputs.map(({ table }) => table),
    );
    this.#state = new LiveState(dataflow);
    this.#schema = new SchemaWatch(settings);
    progress.size = dataflow.size;
  }

  /** Resolves to the failure that has ended the attempt, once its connections are closed. */
  async run(): Promise<unknown> {
    try {
      const checked = await this.#withTimeout(this.#givingWay(this.#prepare()));
      // Reading continues during a write, and detects a server that no longer responds.
      this.#write().catch((error: unknown) => this.end(error));
      await this.#read(checked);
    } catch (error) {
      this.end(error);
    }
    return this.#ended.signal.reason;
  }

  end(reason: unknown): void {
    this.#ended.abort(this.#sql.failure ?? reason);
    this.#sql.close();
  }

  async #prepare(): Promise<CheckedTables> {
    const sql = this.#sql;
    const settings = this.#settings;
    await sql.connect();
    await sql.runHooks();
    const version = await checkServer(sql);
    // A paused run must not keep its successor waiting for the status row.
    await sql.command(`${NO_TIMEOUTS}; ${UTC_FORMATS}; SET jit = off; SET row_security = off;
      SET idle_in_transaction_session_timeout = ${settings.timeoutMs}`);
    // Nor must a stopped one that was waiting for a lock. A server on Windows rejects this setting.
    await sql.command(`SET client_connection_check_interval = ${POLL_MS}`).catch(() => {});
    await sql.watch(settings.clock, settings.timeoutMs);
    await this.#status.createTable(sql);
    await this.#status.poll(sql);
    // The first call records the schema. The checks repeat until it has not changed during them.
    await this.#schema.changedTable(sql);
    for (;;) {
      const inputs = await checkTables(sql, [...settings.tables.keys()], () => {});
      this.#outputs = await checkOutputs(sql, settings.outputs, inputs);
      for (const output of this.#outputs) await this.#status.checkOwner(sql, output);
      const checked = await prepareInputs(sql, settings, inputs, version, this.#schema);
      // Creating the publication is a change too.
      if ((await this.#schema.changedTable(sql)) === undefined) return checked;
    }
  }

  async #read(checked: CheckedTables): Promise<void> {
    const { pool, name, tables, publication, timeoutMs, clock } = this.#settings;
    const source = { slot: name, publication, tables: [...tables.keys()], checked, caller: CALLER };
    const limits = { timeoutMs, pollMs: POLL_MS, warnAtRetainedBytes: WARN_AT_RETAINED_BYTES };
    const context = { id: name, signal: this.#ended.signal, hasDurableCheckpoints: false };
    this.#reader = new ChangesReader(pool, { ...source, ...limits, clock }, context, undefined);
    for await (const batch of this.#reader) {
      await this.#apply(batch);
      this.#progress.changes += batch.records.length;
    }
  }

  /** Yields regularly, so that heartbeats and the check for blocked statements continue meanwhile. */
  async #apply({ records, committed }: ChangesBatch): Promise<void> {
    const { clock } = this.#settings;
    for (let at = 0; at <= records.length && !this.#ended.signal.aborted; at += SLICE_RECORDS) {
      // The position of the commit boundary within this slice. It can follow the last record, even
      // in an empty batch, which is why the loop includes `at === records.length`.
      const count = (committed?.records ?? -1) - at;
      this.#state.add({
        records: records.slice(at, at + SLICE_RECORDS),
        position: undefined,
        committed:
          count >= 0 && count < SLICE_RECORDS ? { ...committed!, records: count } : undefined,
      });
      if (clock.now() - this.#yieldedAtMs < YIELD_MS) continue;
      await setImmediate();
      this.#yieldedAtMs = clock.now();
    }
  }

  async #write(): Promise<void> {
    const { clock, commitIntervalMs, heartbeatMs } = this.#settings;
    const { signal } = this.#ended;
    let probe = await this.#takeOver();
    this.#givesWay = true;
    let { timeMs } = probe;
    let polledAtMs = -Infinity;
    let committedAtMs = clock.now();
    for (; !signal.aborted; await pause(clock, commitIntervalMs, [signal])) {
      const isWanted = this.#state.hasChanged || this.#progress.isAwaited;
      if (!isWanted && clock.now() - polledAtMs < POLL_MS) continue;
      polledAtMs = clock.now();
      const next = await this.#probe();
      // A cut has the outputs' changes up to a boundary between transactions. With 0, any will do.
      const cut = await this.#checkedCut(0n);
      // Under a backlog, the cut never reaches the newest probe. An older one is therefore kept
      // until it is reached, so that `caughtUp` still resolves.
      const reached = [next, probe].find(({ lsn }) => lsn <= cut.lsn);
      if (reached) probe = next;
      timeMs = Math.max(timeMs, cut.timeMs, reached?.timeMs ?? 0);
      if (cut.changes.some(({ size }) => size > 0) || clock.now() - committedAtMs >= heartbeatMs) {
        await this.#begin(this.#outputs.filter((_, at) => cut.changes[at]!.size > 0));
        await this.#givingWay(this.#commit({ ...cut, timeMs }, applyChanges));
        committedAtMs = clock.now();
      }
      this.#progress.reached(timeMs + next.offsetMs, reached?.requests ?? 0);
    }
  }

  /** The claim and the first write are one transaction, so a run that cannot write fences nobody. */
  async #takeOver(): Promise<Probe> {
    // Waits for the end of the snapshot, during which the reader's connection holds the locks.
    await this.#givingWay(this.#state.reach(0n), () => this.#reader?.snapshotPid);
    const probe = await this.#probe();
    await this.#state.reach(probe.lsn);
    await this.#begin(this.#outputs);
    const replace = async (): Promise<void> => {
      const cut = await this.#checkedCut(await this.#status.claim(this.#sql, this.#outputs));
      await this.#commit({ ...cut, timeMs: Math.max(cut.timeMs, probe.timeMs) }, replaceRows);
    };
    await this.#givingWay(replace());
    this.#progress.reached(probe.timeMs + probe.offsetMs, probe.requests);
    return probe;
  }

  async #probe(): Promise<Probe> {
    const { requests } = this.#progress;
    const point = await this.#status.poll(this.#sql);
    return { ...point, requests, offsetMs: this.#settings.clock.now() - point.timeMs };
  }

  /** The schema is read after the cut, so it shows every command that precedes the cut. */
  async #checkedCut(lsn: bigint): Promise<Cut> {
    const cut = await this.#state.cut(lsn);
    const table = await this.#schema.changedTable(this.#sql);
    if (table === undefined) return cut;
    throw new StreamError(
      "position-lost",
      `the definition, storage or publication of ${table} has changed`,
    );
  }

  /**
   * Opens a transaction that has locked all of `outputs`. If one is unavailable, it waits for each
   * in a separate transaction and retries. Waiting while holding a lock could deadlock with a
   * migration.
   */
  async #begin(outputs: readonly OutputTable[]): Promise<void> {
    const { clock, commitIntervalMs } = this.#settings;
    const names = outputs.map(({ sqlName }) => sqlName);
    const lock = names.length > 0 ? `LOCK ${names.join()} IN ROW EXCLUSIVE MODE NOWAIT` : "";
    for (; ; await pause(clock, commitIntervalMs, [this.#ended.signal])) {
      try {
        return void (await this.#sql.command(`${BEGIN}; ${lock}`));
      } catch (error) {
        if (sqlStateOf(error) !== LOCK_NOT_AVAILABLE) throw error;
      }
      const waits = names.map((name) => `BEGIN; LOCK ONLY ${name} IN ROW EXCLUSIVE MODE; ROLLBACK`);
      await this.#sql.command(`ROLLBACK; ${waits.join("; ")}`);
    }
  }

  #givingWay<T>(work: Promise<T>, pid = (): string | undefined => this.#sql.pid): Promise<T> {
    if (!this.#givesWay) return work;
    const holder: LockHolder = {
      pid,
      signal: this.#ended.signal,
      onBlocking: (blocked) => (this.gaveWayTo = blocked),
      onTerminated: () => this.end(new Error("the views gave way")),
    };
    return givingWay(this.#settings, holder, work);
  }

  async #commit(cut: Cut, write: typeof applyChanges): Promise<void> {
    await this.#status.advance(this.#sql, cut);
    for (const [at, output] of this.#outputs.entries()) {
      await write(this.#sql, output, cut.changes[at]!).catch((cause: unknown) => {
        if (cause instanceof StreamError) throw cause;
        throw new StreamError("sink-failed", `cannot write ${output.table}: ${reasonOf(cause)}`, {
          cause,
        });
      });
    }
    await this.#sql.command("COMMIT");
    this.#progress.commits++;
  }

  /** For work whose duration does not depend on the data. */
  #withTimeout<T>(work: Promise<T>): Promise<T> {
    const { clock, timeoutMs } = this.#settings;
    const timer = clock.setTimer(timeoutMs, () => this.end(noResponse(timeoutMs)));
    return work.finally(() => timer.cancel());
  }
}
