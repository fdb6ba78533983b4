import { integerBetween, pick, type Random, shuffled } from "@quorate/runtime";
import mysql2 from "mysql2/promise";
import pg from "pg";
import {
  createTransactions,
  mysql,
  mysqlAction,
  mysqlUndo,
  postgres,
  postgresAction,
  postgresDecisions,
  postgresUndo,
  type SagaSteps,
} from "@quorate/transactions";

/** The number of accounts in each database. The first two are PostgreSQL, the third is MariaDB. */
export const ACCOUNTS = { north: 4_000, south: 3_000, west: 3_000 };
type Place = keyof typeof ACCOUNTS;

const PLACES = Object.keys(ACCOUNTS) as Place[];
/** The ways in which a database takes part: two-phase commit, an action, or the undo log. */
const METHODS = ["prepared", "action", "undo"] as const;
/** Every combination of a database and a method, as `transfer` reports them. */
export const ROUTES = PLACES.flatMap((place) => METHODS.map((method) => `${place} ${method}`));
const POOL_SIZE = 10;

/** One side of a transfer. It changes an account and adds a row to the table `postings`. */
interface Entry {
  readonly transfer: string;
  readonly account: number;
  readonly cents: number;
}

interface Part extends Entry {
  readonly place: Place;
  readonly method: (typeof METHODS)[number];
}

/** A teller's report of one transfer. */
export interface Report {
  readonly transfer: string;
  readonly kind: string;
  readonly cents: number;
  readonly routes: readonly string[];
}

interface Queryable {
  query(sql: string, values: unknown[]): Promise<unknown>;
}

/** @param dialect Converts the placeholders of a statement. */
function bookkeeping(dialect: (sql: string) => string) {
  const update = dialect("update accounts set cents = cents + ?, held = held + ? where id = ?");
  const insert = dialect("insert into postings (transfer, account, cents) values (?, ?, ?)");
  const record = (db: Queryable, { transfer, account, cents }: Entry) =>
    db.query(insert, [transfer, account, cents]);
  const withdrawal = ({ cents }: Entry) => Math.max(-cents, 0);
  return {
    post: async (db: Queryable, entry: Entry) => {
      await db.query(update, [entry.cents, 0, entry.account]);
      await record(db, entry);
    },
    /** A withdrawal is held until it is confirmed. A deposit arrives only then. */
    action: {
      try: async (db: Queryable, entry: Entry) => {
        await db.query(update, [-withdrawal(entry), withdrawal(entry), entry.account]);
      },
      confirm: async (db: Queryable, entry: Entry) => {
        await db.query(update, [Math.max(entry.cents, 0), -withdrawal(entry), entry.account]);
        await record(db, entry);
      },
      cancel: (db: Queryable, entry: Entry) =>
        db.query(update, [withdrawal(entry), -withdrawal(entry), entry.account]),
    },
  };
}

const inMariadb = bookkeeping((sql) => sql);
const inPostgres = bookkeeping((sql) => {
  let count = 0;
  return sql.replaceAll("?", () => `$${++count}`);
});

function postgresPool(port: number): pg.Pool {
  const pool = new pg.Pool({
    host: "127.0.0.1",
    port,
    user: "postgres",
    max: POOL_SIZE,
    lock_timeout: 1_000,
  });
  pool.on("error", () => {}); // Killing a server breaks the idle connections.
  return pool;
}

/** Opens the bank as every process does. Each database takes part by every method. */
export function openBank(ports: readonly number[]) {
  const north = postgresPool(ports[0]!);
  const south = postgresPool(ports[1]!);
  const west = mysql2.createPool({
    host: "127.0.0.1",
    port: ports[2]!,
    user: "root",
    database: "test",
    connectionLimit: POOL_SIZE,
  });
  const bank = createTransactions({
    name: "bank",
    decisions: postgresDecisions(north),
    overdueMs: 2_000,
    resolveEveryMs: 200,
    participants: {
      north: postgres(north, { post: postgresAction(north, inPostgres.action) }),
      south: postgres(south, { post: postgresAction(south, inPostgres.action) }),
      west: mysql(west, { post: mysqlAction(west, inMariadb.action) }),
      northUndo: postgresUndo(north),
      southUndo: postgresUndo(south),
      westUndo: mysqlUndo(west),
    },
  });
  type Work = Parameters<Parameters<typeof bank.run>[0]>[0];

  const post = (t: Work, { place, method, ...entry }: Part): Promise<unknown> => {
    if (method === "action") return t[place].try("post", entry);
    const db = method === "undo" ? t[`${place}Undo`] : t[place];
    return (place === "west" ? inMariadb : inPostgres).post(db, entry);
  };

  const idOf = (key: string): string => key.replaceAll("/", ":");
  /** Posts at most once per key, as an idempotent service does. */
  const postOnce = async (key: string, part: Part): Promise<void> => {
    const outcome = await bank.run((t) => post(t, part), { id: idOf(key) });
    if ("reason" in outcome) throw new Error(`${key}: ${outcome.reason}`);
  };
  type Parts = readonly [Part, Part];
  const step = (index: 0 | 1) => ({
    run: ({ input, key }: { input: Parts; key: string }) => postOnce(key, input[index]),
    undo: async ({ input, key }: { input: Parts; key: string }) => {
      if ((await bank.outcome(idOf(key))) !== "committed") return;
      await postOnce(`${key}/undo`, { ...input[index], cents: -input[index].cents });
    },
  });
  const saga = bank.saga("transfer", (steps: SagaSteps<Parts>) =>
    steps.step("take", step(0)).step("give", step(1)),
  );

  return {
    bank,
    /** Moves money between two random databases, in a transaction or a saga. */
    transfer: async (random: Random, transfer: string): Promise<Report> => {
      const cents = integerBetween(random, 1, 100);
      const partIn = (place: Place, amount: number): Part => ({
        transfer,
        place,
        method: pick(random, METHODS),
        cents: amount,
        // Low numbers are hot: account 0 takes part in one of eight transfers of its database.
        account: Math.floor(random.next() ** 4 * ACCOUNTS[place]),
      });
      const [from, to] = shuffled(random, PLACES);
      const parts = [partIn(from!, -cents), partIn(to!, cents)] as const;
      if (random.next() < 0.2) {
        const { kind } = await saga.run(transfer, parts);
        return { transfer, kind, cents, routes: ["saga"] };
      }
      const work = async (t: Work): Promise<void> => {
        for (const part of parts) await post(t, part);
      };
      const { kind } = await bank.run(work, { retries: pick(random, [0, 2]) });
      return { transfer, kind, cents, routes: parts.map((part) => `${part.place} ${part.method}`) };
    },
    close: () => Promise.all([north, south, west].map((pool) => pool.end())),
  };
}
