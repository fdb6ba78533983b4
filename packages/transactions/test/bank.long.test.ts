import {
  noMariadb,
  noPostgres,
  type StartedServer,
  startMariadb,
  startPostgres,
} from "@quorate/servers";
import { integerBetween, seededRandom, shuffled } from "@quorate/runtime";
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import mysql2 from "mysql2/promise";
import type { RowDataPacket } from "mysql2/promise";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { mysqlUndo, postgresUndo } from "../src/index.ts";
import { ACCOUNTS, openBank, type Report, ROUTES } from "./bank.ts";

const SOON = { timeout: 120_000, interval: 50 };
const OPENING_CENTS = 1_000;
const TELLERS = [0, 1];
const CONCURRENT_TRANSFERS = 200;
/** Each teller and each server is killed twice with SIGKILL. */
const KILLS = [
  ...[...TELLERS, ...TELLERS].map((index) => ({ victim: "teller", index })),
  ...[0, 1, 2, 0, 1, 2].map((index) => ({ victim: "server", index })),
];
const TELLER = join(import.meta.dirname, "bank-teller.ts");
const CREATE_TABLES = [
  "create table accounts (id int primary key, cents bigint, held bigint)",
  "create table postings (id serial primary key, transfer varchar(40), account int, cents int)",
];

interface Database {
  readonly server: StartedServer;
  readonly query: (sql: string) => Promise<readonly Readonly<Record<string, unknown>>[]>;
  readonly close: () => Promise<unknown>;
}

async function startPostgresDatabase(accounts: number): Promise<Database> {
  const server = await startPostgres({ max_prepared_transactions: 500 });
  const pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
  pool.on("error", () => {});
  for (const statement of CREATE_TABLES) await pool.query(statement);
  await pool.query(
    `insert into accounts select n, ${OPENING_CENTS}, 0 from generate_series(0, ${accounts - 1}) n`,
  );
  for (const table of ["accounts", "postings"]) await postgresUndo(pool).guard(table);
  return { server, query: async (sql) => (await pool.query(sql)).rows, close: () => pool.end() };
}

async function startMariadbDatabase(accounts: number): Promise<Database> {
  const server = await startMariadb({
    "innodb-lock-wait-timeout": 1,
    "plugin-load-add": "metadata_lock_info",
  });
  const address = { host: "127.0.0.1", port: server.port, user: "root", database: "test" };
  const pool = mysql2.createPool(address);
  for (const statement of CREATE_TABLES) await pool.query(statement);
  const rows = Array.from({ length: accounts }, (_, id) => [id, OPENING_CENTS, 0]);
  await pool.query("insert into accounts values ?", [rows]);
  for (const table of ["accounts", "postings"]) await mysqlUndo(pool).guard(table);
  const query = async (sql: string) => (await pool.query<RowDataPacket[]>(sql))[0];
  return { server, query, close: () => pool.end() };
}

describe.skipIf(noPostgres ?? noMariadb)("a bank on three servers", { timeout: 300_000 }, () => {
  let databases: readonly [Database, Database, Database];
  const tellers: ChildProcess[] = [];
  const reports: Report[] = [];
  /** Exit codes of tellers that exited without being killed. */
  const crashes: number[] = [];
  let tellersStarted = 0;

  beforeAll(async () => {
    databases = await Promise.all([
      startPostgresDatabase(ACCOUNTS.north),
      startPostgresDatabase(ACCOUNTS.south),
      startMariadbDatabase(ACCOUNTS.west),
    ]);
  });

  afterAll(async () => {
    for (const teller of tellers) teller.kill("SIGKILL");
    await Promise.all(databases.map(({ close }) => close()));
    await Promise.all(databases.map(({ server }) => server.stop()));
  });

  const ports = () => databases.map(({ server }) => server.port);
  const successes = () => reports.filter(({ kind }) => kind === "committed" || kind === "finished");
  const queryAll = async (sql: string) =>
    (await Promise.all(databases.map(({ query }) => query(sql)))).flat();

  function startTeller(index: number): void {
    const args = [`t${++tellersStarted}`, CONCURRENT_TRANSFERS / TELLERS.length, ...ports()];
    const teller = spawn(process.execPath, [TELLER, ...args.map(String)], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    createInterface({ input: teller.stdout }).on("line", (line) => {
      // A kill can cut off the last line.
      if (line.endsWith("}")) reports.push(JSON.parse(line));
    });
    teller.once("exit", (code) => code !== null && crashes.push(code));
    tellers[index] = teller;
  }

  async function waitForSuccesses(more: number): Promise<void> {
    const wanted = successes().length + more;
    await vi.waitFor(() => expect(successes().length).toBeGreaterThanOrEqual(wanted), SOON);
  }

  async function transferWithKills(): Promise<void> {
    const random = seededRandom("bank");
    for (const index of TELLERS) startTeller(index);
    for (const { victim, index } of shuffled(random, KILLS)) {
      await waitForSuccesses(integerBetween(random, 1, 40));
      if (victim === "server") {
        await databases[index]!.server.process.kill();
        await databases[index]!.server.process.start();
      } else {
        tellers[index]!.kill("SIGKILL");
        startTeller(index);
      }
    }
    await waitForSuccesses(30);
    const routes = () => new Set(successes().flatMap((report) => report.routes));
    await vi.waitFor(() => expect(routes()).toEqual(new Set([...ROUTES, "saga"])), SOON);
    for (const teller of tellers) teller.kill("SIGKILL");
    // Restarting the servers ends the tellers' statements that are still in flight.
    await Promise.all(databases.map(({ server }) => server.process.kill()));
    await Promise.all(databases.map(({ server }) => server.process.start()));
  }

  /** Runs recovery until nothing is in doubt or locked, and no saga is open. */
  async function recover(): Promise<void> {
    const [north, south, west] = databases;
    const unfinished = async () => [
      await north.query("select key from quorate_decisions where key like 'bank/saga/open/%'"),
      await north.query("select gid from pg_prepared_xacts"),
      await south.query("select gid from pg_prepared_xacts"),
      await west.query("xa recover"),
      await queryAll("select * from quorate_locks"),
      await queryAll("select * from quorate_undo"),
      await queryAll("select * from quorate_actions where action is not null"),
    ];
    const { bank, close } = openBank(ports());
    await bank.start();
    try {
      await vi.waitFor(async () => expect((await unfinished()).flat()).toEqual([]), SOON);
    } finally {
      await bank.stop();
      await close();
    }
    await queryAll("select id from accounts for update nowait");
  }

  /** Returns the sorted amounts that each transfer has posted. */
  async function amountsByTransfer(): Promise<Map<string, number[]>> {
    const amounts = new Map<string, number[]>();
    for (const { transfer, cents } of await queryAll("select transfer, cents from postings")) {
      const all = [...(amounts.get(String(transfer)) ?? []), Number(cents)];
      amounts.set(
        String(transfer),
        all.toSorted((a, b) => a - b),
      );
    }
    return amounts;
  }

  it("applies each of 200 concurrent transfers completely or not at all, while tellers and servers are killed", async () => {
    await transferWithKills();
    expect(crashes).toEqual([]);
    await recover();

    const wrongAccounts = await queryAll(
      `select id from accounts
       left join (select account, sum(cents) as posted from postings group by account) totals
         on account = id
       where held <> 0 or cents <> ${OPENING_CENTS} + coalesce(posted, 0)`,
    );
    expect(wrongAccounts).toEqual([]);
    const totals = await queryAll("select sum(cents) as cents from accounts");
    const accounts = ACCOUNTS.north + ACCOUNTS.south + ACCOUNTS.west;
    expect(sum(totals.map(({ cents }) => Number(cents)))).toBe(accounts * OPENING_CENTS);

    const amounts = await amountsByTransfer();
    expect([...amounts].filter(([, posted]) => sum(posted) !== 0)).toEqual([]);
    for (const { transfer, cents } of successes()) {
      expect(amounts.get(transfer), transfer).toEqual([-cents, cents]);
    }
    const rejected = reports.filter(({ kind }) => kind === "rejected");
    expect(rejected.filter(({ transfer }) => amounts.has(transfer))).toEqual([]);
  });
});

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
