import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { StreamError } from "../../base/stream-error.ts";
import { formatLsn, parseLsn } from "../../connectors/postgres/changes/position.ts";
import { quoteText } from "../../connectors/postgres/quote-text.ts";
import {
  INSUFFICIENT_PRIVILEGE,
  type Session,
  sqlStateOf,
} from "../../connectors/postgres/changes/session.ts";
import type { ViewsSettings } from "../definition/views-options.ts";
import type { OutputTable } from "./output-checks.ts";
import { setupError } from "./setup-error.ts";

const COLUMNS =
  "name text PRIMARY KEY, epoch bigint NOT NULL, outputs regclass[] NOT NULL, lsn pg_lsn NOT NULL, as_of timestamptz";

const US_PER_MS = 1_000n;

/** A place in the WAL, which includes every commit up to the server's time `timeMs`. */
export interface WalPoint {
  readonly lsn: bigint;
  readonly timeMs: number;
}

/**
 * The row that every transaction on the outputs locks first. The run with the highest epoch may
 * write. An epoch is the server's time in µs at which its run started, so the later run wins however
 * slow the earlier one is, and epochs still rise after a failover has lost one.
 */
export class StatusRow {
  readonly #table: string;
  readonly #views: string;
  /** `#views` as a literal. */
  readonly #name: string;
  readonly #clock: Clock;
  readonly #startedAtMs: number;
  /**
   * Set by the first poll, and kept through rebuilds, so a replaced run never takes over again.
   * `poll` may raise it, but only before the first claim.
   */
  #epoch: bigint | undefined;
  #hasClaimed = false;

  constructor({ statusTable, name, clock }: ViewsSettings) {
    this.#clock = clock;
    this.#startedAtMs = clock.now();
    this.#table = statusTable;
    this.#views = name;
    this.#name = quoteText(name);
  }

  /** Needs no privilege if the table exists. */
  async createTable(sql: Session): Promise<void> {
    const table = quoteText(this.#table);
    const [missing] = await sql.select<{ role: string }[]>(`
      SELECT quote_ident(current_user) AS role WHERE to_regclass(${table}) IS NULL`);
    if (!missing) return;
    const create = `CREATE TABLE IF NOT EXISTS ${this.#table} (${COLUMNS})`;
    try {
      await sql.command(`SELECT pg_advisory_xact_lock(hashtext(${table})); ${create}`);
    } catch (error) {
      if (sqlStateOf(error) !== INSUFFICIENT_PRIVILEGE) throw error;
      const grant = `GRANT SELECT, INSERT, UPDATE ON ${this.#table} TO ${missing.role}`;
      throw setupError("cannot create its status table", [create, grant]);
    }
  }

  /** Returns the end of the WAL. @throws {StreamError} `fenced` */
  async poll(sql: Session): Promise<WalPoint> {
    const ageMs = this.#clock.now() - this.#startedAtMs;
    const { lsn, ms, epoch } = await sql.command<"lsn" | "ms" | "epoch">(`
      SELECT pg_current_wal_flush_lsn() AS lsn, extract(epoch FROM statement_timestamp()) * 1000 AS ms,
        coalesce((SELECT epoch FROM ${this.#table} WHERE name = ${this.#name}), 0) AS epoch`);
    const stored = BigInt(epoch);
    this.#epoch ??= BigInt(Math.floor(Number(ms) - ageMs)) * US_PER_MS;
    // If the stored epoch is as high as ours but not from a later start, this run must still win.
    if (
      !this.#hasClaimed &&
      stored >= this.#epoch &&
      !isLaterStart(stored, this.#epoch, Number(ms))
    )
      this.#epoch = (stored / US_PER_MS + 1n) * US_PER_MS;
    if (stored > this.#epoch)
      throw new StreamError("fenced", "a newer run with the same name has taken over the views");
    return { lsn: parseLsn(lsn), timeMs: Number(ms) };
  }

  async checkOwner(sql: Session, output: OutputTable): Promise<void> {
    if ((await this.#owns(sql, output)) || output.overwrite) return;
    if ((await sql.select(`SELECT FROM ${output.sqlName} LIMIT 1`)).length === 0) return;
    // Another run of these views may have committed its claim and these rows in the meantime.
    if (await this.#owns(sql, output)) return;
    throw setupError(
      `did not write the rows in ${output.table}. To replace them, pass overwrite: true to keep`,
    );
  }

  /** Whether these views have claimed the table. Throws if other views have. */
  async #owns(sql: Session, { table, oid, sqlName }: OutputTable): Promise<boolean> {
    const owners = await sql.select<{ name: string; isOurs: boolean }[]>(`
      SELECT name, name = ${this.#name} AS "isOurs" FROM ${this.#table}
      WHERE ${oid}::regclass = ANY(outputs)`);
    const other = owners.find(({ isOurs }) => !isOurs);
    if (other) {
      const problem = `cannot write ${table} until the views "${other.name}" no longer do, and then needs overwrite: true`;
      throw setupError(problem, [
        `UPDATE ${this.#table} SET outputs = array_remove(outputs, ${quoteText(sqlName)})`,
      ]);
    }
    return owners.length > 0;
  }

  /**
   * Takes over when the open transaction commits, and blocks other runs until then. Returns the LSN
   * that this run must reach, so that the outputs do not go back.
   */
  async claim(sql: Session, outputs: readonly OutputTable[]): Promise<bigint> {
    // The upsert creates or locks the row, and changes no existing one. The LSN is capped, because
    // after a restore from a dump, the stored one can lie beyond the end of the WAL.
    const { lsn } = await sql.command<"lsn">(`
      INSERT INTO ${this.#table} AS status VALUES (${this.#name}, 0, '{}', '0/0')
      ON CONFLICT (name) DO UPDATE SET epoch = status.epoch
      RETURNING least(lsn, pg_current_wal_flush_lsn()) AS lsn`);
    await this.poll(sql);
    for (const output of outputs) {
      // Views with different names lock different rows.
      await sql.command(
        `SELECT pg_advisory_xact_lock(hashtextextended('quorate view ${output.oid}', 0))`,
      );
      await this.checkOwner(sql, output);
    }
    const oids = outputs.map(({ oid }) => oid).join();
    if (!this.#hasClaimed) await this.#warnOfRetired(sql, oids);
    this.#hasClaimed = true;
    await sql.command(`UPDATE ${this.#table} SET epoch = ${this.#epoch},
        outputs = ARRAY(SELECT oid::regclass FROM pg_class
          WHERE oid = ANY(outputs) OR oid IN (${oids}))
      WHERE name = ${this.#name}`);
    return parseLsn(lsn);
  }

  /** @throws {StreamError} `fenced` */
  async advance(sql: Session, { lsn, timeMs }: WalPoint): Promise<void> {
    const text = `UPDATE ${this.#table} SET lsn = $1, as_of = to_timestamp($2)
      WHERE name = ${this.#name} AND epoch = $3`;
    const values = [formatLsn(lsn), timeMs / 1_000, `${this.#epoch}`];
    if ((await sql.query({ text, values })).rowCount === 1) return;
    await this.poll(sql);
    throw new StreamError("position-lost", `their row in ${this.#table} was deleted or restored`);
  }

  /**
   * Warns of the tables that these views once wrote and no longer do. Those stay listed in
   * `outputs`, so that a release which writes them again needs no `overwrite`.
   */
  async #warnOfRetired(sql: Session, kept: string): Promise<void> {
    const retired = await sql.select<{ table: string }[]>(`
      SELECT c.oid::regclass AS table FROM ${this.#table} JOIN pg_class c ON c.oid = ANY(outputs)
      WHERE name = ${this.#name} AND c.oid NOT IN (${kept})`);
    for (const { table } of retired) {
      const release = `UPDATE ${this.#table} SET outputs = array_remove(outputs, ${quoteText(table)})`;
      const message = `the views "${this.#views}" no longer keep ${table}, so as_of does not apply to it. Drop it, or run: ${release};`;
      emitWarning("QUORATE_VIEWS_STALE_OUTPUT", message, { table });
    }
  }
}

/**
 * Whether `stored` is the epoch of a run that started after ours. Two kinds of higher epoch do not
 * show that. One in the future means that the server's clock has gone back. One that is not a whole
 * millisecond was written by version 0.1.0, and is the time of a takeover, not of a start.
 */
function isLaterStart(stored: bigint, own: bigint, nowMs: number): boolean {
  return stored > own && stored % US_PER_MS === 0n && stored / US_PER_MS <= nowMs;
}
