import type { ClientBase } from "pg";
import { StreamError } from "../../base/stream-error.ts";
import { v8Codec } from "../../checkpoint/v8-codec.ts";
import { outputAhead } from "../shared/failures.ts";
import { quoteText } from "./quote-text.ts";
import { DURABLE_COMMIT, type Write, writeNamed } from "./transactions.ts";

/** The records to write when a checkpoint is committed. Stored in that checkpoint. */
export interface PreparedRows<T> {
  readonly sink: string;
  readonly subtask: number;
  /** Random ID of the writer. Checkpoint IDs are comparable only within one run. */
  readonly run: string;
  readonly checkpointId: number;
  /** The staged parts that precede `records`, as a half-open range. @default none */
  readonly parts?: readonly [number, number];
  readonly records: readonly T[];
  /** The location of the run's checkpoints, if it has one. */
  readonly location?: string | undefined;
  /** See `SinkContext.checkpointStoreId`. */
  readonly storeId?: string | undefined;
}

/** Identifies a commit. See `Sink.receiptOf`. */
export interface Receipt extends Pick<
  PreparedRows<unknown>,
  "sink" | "subtask" | "checkpointId" | "storeId"
> {
  readonly location: string;
}

export function receiptOf(transaction: unknown): Receipt | undefined {
  const { sink, subtask, checkpointId, location, storeId } = transaction as PreparedRows<unknown>;
  return location === undefined ? undefined : { sink, subtask, checkpointId, location, storeId };
}

/**
 * A marker is a row with the last checkpoint that any run has written from one checkpoint store.
 * Its `run` names that store, so the table needs no column that only its owner could add.
 */
const MARKER = "checkpoints in ";
const WITH_ID = " with the ID ";

type Store = Pick<Receipt, "location" | "storeId">;

function markerOf({ location, storeId }: Store): string {
  return MARKER + location + (storeId === undefined ? "" : WITH_ID + storeId);
}

/** Records per staged part. A PostgreSQL value is limited to 1 GB. */
const PART_RECORDS = 5_000;

/**
 * How long a run's progress is retained after it last wrote or was recovered. There is no other way
 * to know that a program will not be restarted from its checkpoint.
 */
const RETENTION = "1 year";
/** SQLSTATE insufficient_privilege, which also covers operations reserved for a table's owner. */
const INSUFFICIENT_PRIVILEGE = "42501";

/**
 * The sink's own tables. `table` stores the last checkpoint that each run has written. `table_rows`
 * stages the records that do not fit in a checkpoint until that checkpoint is committed.
 */
export class Progress {
  readonly #table: string;
  readonly #rows: string;
  /** Whether the table has `noted_at`. An older table that another user owns does not. */
  #isDated: Promise<boolean> | undefined;

  constructor(table: string) {
    this.#table = table;
    this.#rows = `${table}_rows`;
  }

  async createTables(client: ClientBase): Promise<void> {
    // Without the lock, two programs could try to create the tables concurrently.
    await client.query("SELECT pg_advisory_xact_lock(hashtext($1))", [this.#table]);
    await client.query(
      `CREATE TABLE IF NOT EXISTS ${this.#table} (
         sink text, subtask integer, run text, checkpoint bigint NOT NULL,
         noted_at timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (sink, subtask, run))`,
    );
    if (!(await this.#hasTimestamps(client))) {
      await ifAllowed(
        client,
        `ALTER TABLE ${this.#table} ADD COLUMN noted_at timestamptz NOT NULL DEFAULT now()`,
      );
      this.#isDated = undefined;
    }
    await client.query(
      `CREATE TABLE IF NOT EXISTS ${this.#rows} (
         run text, part integer, records bytea NOT NULL, PRIMARY KEY (run, part))`,
    );
  }

  /** Deletes the progress of runs that have been inactive for `RETENTION`. */
  async dropOld(client: ClientBase): Promise<void> {
    if (!(await this.#hasTimestamps(client))) return;
    const old = `noted_at < now() - interval '${RETENTION}' AND run NOT LIKE '${MARKER}%'`;
    await ifAllowed(client, `DELETE FROM ${this.#table} WHERE ${old}`);
  }

  /**
   * Without a `storeId`, as after a loss of all checkpoints, any store in the location counts.
   *
   * @throws {StreamError} `incompatible-state` if a later checkpoint has been written.
   */
  async checkNotAhead(
    client: ClientBase,
    sink: string,
    start: Store & { readonly checkpointId: number },
  ): Promise<void> {
    const markers = this.#markers(sink, start.location);
    const own = start.storeId === undefined ? "" : ` AND run = ${quoteText(markerOf(start))}`;
    const { rows } = await client.query(`SELECT max(checkpoint) AS id FROM ${markers}${own}`);
    const writtenId = Number(rows[0]?.id ?? 0);
    if (writtenId <= start.checkpointId) return;
    const remedy = `clear the output and run: DELETE FROM ${markers}`;
    const ofAnother =
      "If that output is another pipeline's, give this one another checkpoint location. ";
    throw outputAhead("the database", writtenId, start, remedy, own ? "" : ofAnother);
  }

  /** @throws {StreamError} `transaction-lost` if the database does not have the commit. */
  async checkHas(client: ClientBase, receipt: Receipt): Promise<void> {
    const { sink, subtask, location, checkpointId } = receipt;
    const markers = this.#markers(sink, location);
    // At SERIALIZABLE, a SELECT would conflict with the concurrent commits of the other subtasks.
    const { rows } = await client.query(
      `INSERT INTO ${this.#table} AS noted (sink, subtask, run, checkpoint) VALUES ($1, $2, $3, 0)
         ON CONFLICT (sink, subtask, run) DO UPDATE SET checkpoint = noted.checkpoint
         RETURNING checkpoint`,
      [sink, subtask, markerOf(receipt)],
    );
    const writtenId = Number(rows[0].checkpoint);
    if (writtenId >= checkpointId) return;
    const found = writtenId === 0 ? "none" : `only checkpoint ${writtenId}`;
    const message =
      `the sink has written checkpoint ${checkpointId} of ${location}, but ${this.#table} records ` +
      `${found}: the database was replaced, restored or emptied. Connect to the one that has the ` +
      `output. To start over, delete the checkpoints, clear the output and run: DELETE FROM ${markers}`;
    throw new StreamError("transaction-lost", message);
  }

  /** Returns the SQL after `FROM` that selects a sink's markers of all stores in a location. */
  #markers(sink: string, location: string): string {
    const isInLocation = `split_part(run, '${WITH_ID}', 1) = ${quoteText(MARKER + location)}`;
    return `${this.#table} WHERE sink = ${quoteText(sink)} AND ${isInLocation}`;
  }

  /** Stages records as parts numbered from `from`. Returns the next unused number. */
  async addParts(
    client: ClientBase,
    run: string,
    from: number,
    records: readonly unknown[],
  ): Promise<number> {
    let part = from;
    for (let at = 0; at < records.length; at += PART_RECORDS) {
      const bytes = v8Codec.encode(records.slice(at, at + PART_RECORDS));
      const values = [run, part++, bytes];
      await client.query(`INSERT INTO ${this.#rows} VALUES ($1, $2, $3)`, values);
    }
    return part;
  }

  /** Deletes the remaining parts of these runs. No stored checkpoint may refer to them. */
  async dropParts(client: ClientBase, runs: readonly string[]): Promise<void> {
    await client.query(`DELETE FROM ${this.#rows} WHERE run = ANY($1)`, [runs]);
  }

  /**
   * Writes the records and their checkpoint's ID in the client's open transaction, unless that
   * checkpoint was already written. A concurrent call waits for the row lock and writes nothing.
   *
   * @throws {StreamError} `transaction-lost` if a staged part was deleted.
   */
  async applyOnce<T>(client: ClientBase, rows: PreparedRows<T>, write: Write<T>): Promise<void> {
    const { sink, subtask, run, checkpointId, parts: [from, to] = [0, 0], records } = rows;
    const isDated = await this.#hasTimestamps(client);
    const advance = `INSERT INTO ${this.#table} AS noted (sink, subtask, run, checkpoint)
      VALUES ($1, $2, $3, $4) ON CONFLICT (sink, subtask, run)
      DO UPDATE SET checkpoint = excluded.checkpoint${isDated ? ", noted_at = now()" : ""}
      WHERE noted.checkpoint < excluded.checkpoint RETURNING ${DURABLE_COMMIT}`;
    // The marker comes first, as after `checkHas`, so that overlapping runs cannot deadlock.
    const receipt = receiptOf(rows);
    if (receipt) await client.query(advance, [sink, subtask, markerOf(receipt), checkpointId]);
    const { rowCount } = await client.query(advance, [sink, subtask, run, checkpointId]);
    if (rowCount !== 1) {
      // The checkpoint is still in use, so extend its retention.
      const which = "sink = $1 AND subtask = $2 AND run = $3";
      const touch = `UPDATE ${this.#table} SET noted_at = now() WHERE ${which}`;
      if (isDated) await client.query(touch, [sink, subtask, run]);
      return;
    }
    for (let part = from; part < to; part++) {
      const taken = await client.query<{ records: Buffer }>(
        `DELETE FROM ${this.#rows} WHERE run = $1 AND part = $2 RETURNING records`,
        [run, part],
      );
      const [found] = taken.rows;
      if (!found) {
        const text = `checkpoint ${checkpointId} needs part ${part} of run ${run}, which was deleted from ${this.#rows}`;
        throw new StreamError("transaction-lost", text);
      }
      await writeNamed(client, v8Codec.decode(found.records) as readonly T[], write);
    }
    if (records.length > 0) await writeNamed(client, records, write);
  }

  #hasTimestamps(client: ClientBase): Promise<boolean> {
    this.#isDated ??= client
      .query(
        `SELECT FROM pg_attribute
           WHERE attrelid = to_regclass($1) AND attname = 'noted_at' AND NOT attisdropped`,
        [this.#table],
      )
      .then(({ rowCount }) => rowCount === 1);
    this.#isDated.catch(() => (this.#isDated = undefined));
    return this.#isDated;
  }
}

/** Runs a statement in the open transaction, and skips it if the user lacks the privilege. */
async function ifAllowed(client: ClientBase, statement: string): Promise<void> {
  await client.query("SAVEPOINT before_it");
  try {
    await client.query(statement);
  } catch (error) {
    if ((error as { readonly code?: string }).code !== INSUFFICIENT_PRIVILEGE) throw error;
    await client.query("ROLLBACK TO SAVEPOINT before_it");
  }
}
