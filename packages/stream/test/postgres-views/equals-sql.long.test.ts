// QUORATE_VIEWS_SEEDS=100-199 runs other seeds.
import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { generateQueries, type Query } from "../../sim/views/queries.ts";
import { Tables, type Write } from "../../sim/views/tables.ts";
import { Decimal, type PostgresViews, postgresViews } from "../../src/postgres.ts";
import { missing } from "../connectors/postgres/server.ts";
import { differencesOf, outputOf, RESET, SEEDS, statementOf } from "./generated-sql.ts";

const QUERIES = 12;
const TRANSACTIONS_PER_RUN = 8;

let server: StartedServer;
let pool: pg.Pool;

/** Returns a query for the rows in which the new output differs from SQL. */
async function keep(views: PostgresViews, table: string, query: Query): Promise<string> {
  const { view, sql, key, definition } = outputOf(query);
  await pool.query(`CREATE TABLE ${table} (${definition})`);
  views.keep(table, view, { key });
  return differencesOf(table, sql);
}

async function commit(writes: readonly Write[]): Promise<void> {
  await pool.query(writes.map(statementOf).join(";"));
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
      await pool.query(RESET);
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
