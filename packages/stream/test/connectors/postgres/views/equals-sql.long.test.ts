// QUORATE_VIEWS_SEEDS=100-199 runs other seeds.
import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { generateQueries, type Query } from "../../../../sim/views/queries.ts";
import { COLUMNS, TABLES, Tables, type Write } from "../../../../sim/views/tables.ts";
import {
  Decimal,
  type PostgresViews,
  postgresViews,
} from "../../../../src/connectors/postgres/index.ts";
import { missing } from "../server.ts";

const [FIRST = 0, LAST = FIRST] = (process.env["QUORATE_VIEWS_SEEDS"] ?? "1-6")
  .split("-")
  .map(Number);
const SEEDS = Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at);
const QUERIES = 12;
const TRANSACTIONS_PER_RUN = 8;

let server: StartedServer;
let pool: pg.Pool;

/** Returns a query for the rows in which the new output differs from SQL. */
async function keep(views: PostgresViews, table: string, query: Query): Promise<string> {
  let { view, sql } = query;
  const key = query.key ?? query.columns.map(({ name }) => name);
  const parts = query.columns.map(
    ({ name, family }) => `${name} ${family.replace("whole", "numeric")}`,
  );
  if (!query.key) {
    view = view.groupBy(key, (group) => ({ copies: group.count() }));
    sql = `SELECT *, count(*) FROM (${sql}) l GROUP BY ${key.join()}`;
    parts.push("copies int");
  }
  if (key.length > 0) parts.push(`UNIQUE NULLS NOT DISTINCT (${key.join()})`);
  await pool.query(`CREATE TABLE ${table} (${parts.join()})`);
  views.keep(table, view, { key });
  return `(WITH expected AS (${sql}) SELECT $$${sql}$$ AS query, * FROM (
    SELECT 'missing ' || d::text AS difference FROM (TABLE expected EXCEPT ALL TABLE ${table}) d UNION ALL
    SELECT 'surplus ' || d::text FROM (TABLE ${table} EXCEPT ALL TABLE expected) d) d)`;
}

async function commit(writes: readonly Write[]): Promise<void> {
  const names = COLUMNS.map(({ name }) => name).join();
  const statements = writes.map(({ table, id, before, after }) => {
    if (!after) return `DELETE FROM ${table} WHERE id = ${id}`;
    const values = after.map((text) => (text === null ? "NULL" : `$$${text}$$`)).join();
    if (!before) return `INSERT INTO ${table} VALUES (${id}, ${values})`;
    return `UPDATE ${table} SET (${names}) = (${values}) WHERE id = ${id}`;
  });
  await pool.query(statements.join(";"));
}

function decimalText(random: Random): string {
  const alphabet = pick(random, ["0123456789", "0", "9", "05"]).split("");
  const rest = Array.from({ length: pick(random, [0, 1, 3, 4, 17, 40]) }, () =>
    pick(random, alphabet),
  );
  const exponent = pick(random, [0, -2, integerBetween(random, -30, 30)]);
  return `${pick(random, ["", "-"])}${integerBetween(random, 1, 9)}${rest.join("")}e${exponent}`;
}

describe.skipIf(missing)(`views and PostgreSQL${missing}`, () => {
  beforeAll(async () => {
    server = await startPostgres({
      wal_level: "logical",
      jit: "off",
      timezone: "Pacific/Auckland",
    });
    pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
    pool.on("error", () => {});
  });

  afterAll(async () => {
    await pool.end();
    await server.stop();
  });

  it.each(SEEDS)(
    "generated views equal their SQL after each commit and restart (seed %i)",
    async (seed) => {
      const random = seededRandom(seed);
      const tables = new Tables(random);
      const columns = COLUMNS.map(({ name, type }) => `${name} ${type}`).join();
      await pool.query("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
      for (const table of TABLES) {
        await pool.query(`CREATE TABLE ${table} (id int PRIMARY KEY, ${columns});
        ALTER TABLE ${table} REPLICA IDENTITY FULL`);
      }
      // A rebuild would repair a wrong state before the comparison.
      const restart = { delayMs: () => undefined };
      const views = postgresViews(pool, { name: `seed_${seed}`, commitIntervalMs: 1, restart });
      const checks: string[] = [];
      for (const query of generateQueries(random, QUERIES, (name, kinds) =>
        views.table(name, kinds),
      ))
        checks.push(await keep(views, `output_${checks.length}`, query));
      const differences = { name: `differences_${seed}`, text: checks.join(" UNION ALL ") };

      for (const isLastRun of [false, true]) {
        await commit(tables.transaction(10));
        const run = views.run();
        const check = async (writes: readonly Write[]): Promise<void> => {
          await commit(writes);
          await run.caughtUp();
          expect((await pool.query(differences)).rows).toEqual([]);
        };
        try {
          await check([]);
          for (let left = TRANSACTIONS_PER_RUN; left > 0; left--) await check(tables.transaction());
          if (isLastRun) await check(tables.deleteAll());
        } finally {
          await run.stop();
        }
      }
    },
  );

  it.each(SEEDS)(
    "Decimal computes as numeric does without trailing zeros (seed %i)",
    async (seed) => {
      const random = seededRandom(seed);
      const left = ["0", ...Array.from({ length: 300 }, () => decimalText(random))];
      const right = left.map(() => decimalText(random));
      const results = ["a", "a + b", "a - b", "a * b", "a / b", "sign(a - b)"];
      const { rows } = await pool.query({
        text: `SELECT ${results.map((result) => `trim_scale(${result})`).join()}
        FROM unnest($1::numeric[], $2::numeric[]) u (x, y), trim_scale(x) a, trim_scale(y) b`,
        values: [left, right],
        rowMode: "array",
      });
      const computed = right.map((b, at) => {
        const a = Decimal.from(left[at]!);
        return [a, a.plus(b), a.minus(b), a.times(b), a.dividedBy(b), a.compare(b)].map(String);
      });
      expect(computed).toEqual(rows);
    },
  );
});
