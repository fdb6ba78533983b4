import { type Random, systemRandom } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Pool, PoolClient } from "pg";
import type { Sink, SinkContext, SinkWriter } from "../../graph/connector.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import { atLeastOnce } from "../streams/sinks.ts";
import { POOL, TABLE_NAME } from "./option-rules.ts";
import { type PreparedRows, Progress, type Receipt, receiptOf } from "./progress.ts";
import {
  begin,
  commit,
  DURABLE_COMMIT,
  failureOf,
  inTransaction,
  type Write,
  writeNamed,
} from "./transactions.ts";

/** Options for `postgresSink`. */
export interface PostgresSinkOptions<T> {
  /**
   * Writes records in the client's open transaction. It must return a promise that covers all its
   * statements, and must not end the transaction. It is called several times for a checkpoint with
   * more than `maxRecords`.
   */
  readonly write: Write<T>;
  /**
   * - `exactly-once`: records are stored in the checkpoint. Once it is durable, they are written in
   *   one transaction together with the checkpoint's ID.
   * - `at-least-once`: records are written immediately, and again after a crash. Use it for
   *   idempotent statements such as `INSERT … ON CONFLICT DO UPDATE`.
   *
   * @default "exactly-once"
   */
  readonly guarantee?: "exactly-once" | "at-least-once";
  /**
   * The table that stores the IDs of written checkpoints. It is created if missing, as is a second
   * table with the suffix `_rows`.
   *
   * A run's row is retained for a year after the run last wrote or started. Rows are never deleted
   * if the table belongs to another user and has no `noted_at` column.
   *
   * @default "quorate_stream_progress"
   */
  readonly progressTable?: string;
  /**
   * Maximum number of records to hold in memory and in a checkpoint, with `exactly-once`. Beyond
   * it, the records are staged in the database until their checkpoint. The pipeline waits for the
   * staging, and the sink holds a client of the pool until the checkpoint.
   *
   * @default 100000
   */
  readonly maxRecords?: number;
}

/**
 * Staged records need transactions as long as a checkpoint, and a restart cannot shorten those.
 * `transaction_timeout` exists from PostgreSQL 17 on.
 */
const NO_TRANSACTION_TIMEOUTS = `SELECT set_config(name, '0', true) FROM pg_settings
  WHERE name IN ('idle_in_transaction_session_timeout', 'transaction_timeout')`;

const RULES: OptionRules<PostgresSinkOptions<unknown>> = {
  write: required(is.function),
  guarantee: is.oneOf("exactly-once", "at-least-once"),
  progressTable: TABLE_NAME,
  maxRecords: is.number({ min: 0, max: Infinity }),
};

/**
 * Writes records to PostgreSQL. Records must be plain data, because checkpoints store them.
 *
 * With stored checkpoints and `exactly-once`, the run fails with `incompatible-state` if the database
 * has output that the checkpoint does not cover, and with `transaction-lost` if it has lost output.
 *
 * @throws {StreamError} `invalid-option`
 */
export function postgresSink<T>(
  pool: Pool,
  options: PostgresSinkOptions<T>,
  dependencies?: { readonly random?: Random },
): Sink<T> {
  validate.argument("pool", pool, POOL);
  const checked = validate.options("postgresSink", options, RULES);
  const { random = systemRandom } = validate.options("postgresSink", dependencies, {
    random: is.random(),
  });
  const { write, progressTable = "quorate_stream_progress", maxRecords = 100_000 } = checked;
  if (checked.guarantee === "at-least-once") {
    return atLeastOnce((records) =>
      inTransaction(pool, (client) => writeNamed(client, records, write)),
    );
  }
  const progress = new Progress(progressTable);
  const apply: Apply<T> = (rows, previous) =>
    inTransaction(pool, async (client) => {
      if (rows.parts) await client.query(NO_TRANSACTION_TIMEOUTS);
      if (previous) await progress.checkHas(client, previous);
      await progress.applyOnce(client, rows, write);
    });
  /**
   * Maps each run (a writer's random ID) that this process has closed or recovered to the ID of its
   * sink, until `recover` has deleted the parts that the run left staged.
   */
  const ended = new Map<string, string>();
  return {
    receiptOf,
    recover: async (context, transactions) => {
      const { id, checkpointLocation: location, checkpointId = 0, receipts = [] } = context;
      const { checkpointStoreId: storeId } = context;
      await inTransaction(pool, (client) => progress.createTables(client));
      await inTransaction(pool, async (client) => {
        if (location) await progress.checkNotAhead(client, id, { location, storeId, checkpointId });
        for (const receipt of receipts) await progress.checkHas(client, receipt as Receipt);
      });
      for (const transaction of transactions as readonly PreparedRows<T>[]) {
        await apply(transaction);
        ended.set(transaction.run, id);
      }
      const runs = [...ended.keys()].filter((run) => ended.get(run) === id);
      await inTransaction(pool, async (client) => {
        await progress.dropParts(client, runs);
        await progress.dropOld(client);
      });
      for (const run of runs) ended.delete(run);
    },
    open: (context) => {
      const run = Math.floor(random.next() * 2 ** 48).toString(36);
      const onClosed = (): void => void ended.set(run, context.id);
      const writerOptions = { ...context, run, maxRecords, onClosed };
      return new RowsWriter(pool, progress, writerOptions, apply);
    },
  };
}

/** Commits rows. A failover can lose the writer's `previous` commit without failing the run. */
type Apply<T> = (rows: PreparedRows<T>, previous?: Receipt) => Promise<void>;

interface WriterOptions extends SinkContext {
  readonly run: string;
  readonly maxRecords: number;
  readonly onClosed: () => void;
}

/**
 * For each pool, the number of clients that writers hold until their next checkpoint. Commits need
 * one more.
 */
const heldClients = new WeakMap<Pool, number>();

/** Collects the records of a checkpoint in memory, and in the database beyond `maxRecords`. */
class RowsWriter<T> implements SinkWriter<T> {
  readonly commit: (transaction: unknown) => Promise<void>;
  readonly #pool: Pool;
  readonly #progress: Progress;
  readonly #options: WriterOptions;
  #records: T[] = [];
  /** Stages the parts of the next checkpoint in an open transaction, so a crash leaves none. */
  #client: PoolClient | undefined;
  /** The parts staged since the last `prepare` are numbered from this up to `#nextPart` - 1. */
  #firstPart = 0;
  #nextPart = 0;
  #isClosed = false;

  constructor(pool: Pool, progress: Progress, options: WriterOptions, apply: Apply<T>) {
    this.#pool = pool;
    this.#progress = progress;
    this.#options = options;
    let previous: Receipt | undefined;
    this.commit = async (transaction) => {
      await apply(transaction as PreparedRows<T>, previous);
      previous = receiptOf(transaction);
    };
  }

  write(more: readonly T[]): void | Promise<void> {
    for (const record of more) this.#records.push(record);
    if (this.#records.length > this.#options.maxRecords) return this.#stage();
  }

  async prepare(checkpointId: number): Promise<PreparedRows<T> | undefined> {
    const { id: sink, subtask, run } = this.#options;
    const { checkpointLocation: location, checkpointStoreId: storeId } = this.#options;
    const records = this.#records;
    const parts = [this.#firstPart, this.#nextPart] as const;
    if (this.#client) {
      await commit(this.#client);
      this.#forgetClient();
    }
    this.#records = [];
    this.#firstPart = this.#nextPart;
    const rows = { sink, subtask, run, checkpointId, location, storeId, records };
    if (parts[0] < parts[1]) return { ...rows, parts };
    return records.length > 0 ? rows : undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#client?.release(true);
    this.#forgetClient();
    this.#options.onClosed();
  }

  async #stage(): Promise<void> {
    const client = (this.#client ??= await this.#holdClient());
    const records = this.#records;
    this.#records = [];
    const { run } = this.#options;
    this.#nextPart = await this.#progress
      .addParts(client, run, this.#nextPart, records)
      .catch((error: unknown) => {
        throw failureOf(client, error);
      });
  }

  async #holdClient(): Promise<PoolClient> {
    const { id, maxRecords } = this.#options;
    const held = (heldClients.get(this.#pool) ?? 0) + 1;
    if (held >= this.#pool.options.max) {
      const text =
        `${id} received more than maxRecords (${maxRecords}) between two checkpoints, and needs ` +
        `another client to stage them. Set the pool's max above ${held}, or raise maxRecords`;
      throw new StreamError("invalid-option", text);
    }
    heldClients.set(this.#pool, held);
    let client: PoolClient | undefined;
    try {
      client = await begin(this.#pool);
      await client.query(`${NO_TRANSACTION_TIMEOUTS}; SELECT ${DURABLE_COMMIT}`);
      // A transaction that is left open would block the creation of every replication slot.
      if (this.#isClosed) throw new StreamError("closed", `${id} was closed`);
      return client;
    } catch (error) {
      client?.release(true);
      heldClients.set(this.#pool, heldClients.get(this.#pool)! - 1);
      throw error;
    }
  }

  #forgetClient(): void {
    if (!this.#client) return;
    this.#client = undefined;
    heldClients.set(this.#pool, (heldClients.get(this.#pool) ?? 1) - 1);
  }
}
