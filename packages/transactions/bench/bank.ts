import { type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { postgresUndo } from "../src/index.ts";

export const CLIENTS = 16;
/** Large enough that concurrent transfers never share a row, so only the protocol is measured. */
export const ACCOUNTS = 10_000;
export const ADD = "update accounts set cents = cents + $1 where id = $2";

export type Transfer = (account: number) => Promise<unknown>;

export interface Teller {
  readonly transfer: Transfer;
  stop(): Promise<void>;
}

/** Two PostgreSQL servers, each with the same accounts. */
export class Bank {
  readonly north: pg.Pool;
  readonly south: pg.Pool;
  readonly #servers: readonly StartedServer[];
  #prepared = 0;

  private constructor(servers: readonly StartedServer[]) {
    this.#servers = servers;
    const connect = ({ port }: StartedServer): pg.Pool =>
      new pg.Pool({ host: "127.0.0.1", port, user: "postgres", max: 2 * CLIENTS });
    this.north = connect(servers[0]!);
    this.south = connect(servers[1]!);
  }

  /** Starts the servers, runs `work`, and stops them. */
  static async with<T>(work: (bank: Bank) => Promise<T>): Promise<T> {
    const bank = await Bank.#open();
    try {
      return await work(bank);
    } finally {
      await bank.#close();
    }
  }

  static async #open(): Promise<Bank> {
    const settings = { max_prepared_transactions: 100, shared_buffers: "64MB" };
    const bank = new Bank(await Promise.all([startPostgres(settings), startPostgres(settings)]));
    for (const pool of [bank.north, bank.south]) {
      await pool.query("create table accounts (id int primary key, cents bigint not null)");
      await pool.query(`insert into accounts select g, 0 from generate_series(1, ${ACCOUNTS}) g`);
      await pool.query("create table guarded (like accounts including all)");
      await pool.query("insert into guarded select * from accounts");
      await postgresUndo(pool).guard("guarded");
      await pool.query("create table done (key text primary key)");
    }
    await bank.north.query("create table decisions (id text primary key)");
    return bank;
  }

  async #close(): Promise<void> {
    await Promise.all([this.north.end(), this.south.end()]);
    await Promise.all(this.#servers.map((server) => server.stop()));
  }

  /** The baseline without atomicity: two independent commits. */
  plain: Transfer = async (account) => {
    for (const pool of [this.north, this.south]) await pool.query(ADD, [1, account]);
  };

  /** Textbook two-phase commit: prepare both, write the decision, commit both. */
  byHand: Transfer = async (account) => {
    const id = `hand-${++this.#prepared}`;
    const pools = [this.north, this.south];
    await Promise.all(
      pools.map(async (pool) => {
        const client = await pool.connect();
        await client.query("begin");
        await client.query(ADD, [1, account]);
        await client.query(`prepare transaction '${id}'`);
        client.release();
      }),
    );
    await this.north.query("insert into decisions values ($1)", [id]);
    await Promise.all(pools.map((pool) => pool.query(`commit prepared '${id}'`)));
  };

  /** Returns the total number of WAL fsyncs on both servers. */
  async syncs(): Promise<number> {
    const read = async (pool: pg.Pool): Promise<number> => {
      await pool.query("select pg_stat_force_next_flush()");
      return Number((await pool.query("select wal_sync from pg_stat_wal")).rows[0].wal_sync);
    };
    return (await read(this.north)) + (await read(this.south));
  }
}

/** An idempotent saga step: it takes effect once per key. */
export async function addOnce(
  pool: pg.Pool,
  cents: number,
  account: number,
  key: string,
): Promise<void> {
  await pool.query(
    `with first as (insert into done values ($3) on conflict do nothing returning key)
     update accounts set cents = cents + $1 where id = $2 and exists (select from first)`,
    [cents, account, key],
  );
}

/** Compensates `addOnce`, if it took effect. */
export async function takeBack(
  pool: pg.Pool,
  cents: number,
  account: number,
  key: string,
): Promise<void> {
  await pool.query(
    `with gone as (delete from done where key = $3 returning key)
     update accounts set cents = cents - $1 where id = $2 and exists (select from gone)`,
    [cents, account, key],
  );
}

/** Runs `count` transfers with `CLIENTS` concurrent clients, and returns transfers per second. */
export async function rate(count: number, transfer: Transfer): Promise<{ value: number }> {
  let next = 0;
  const startMs = performance.now();
  const client = async (): Promise<void> => {
    while (next < count) await transfer((next++ % ACCOUNTS) + 1);
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  return { value: (1_000 * count) / (performance.now() - startMs) };
}
