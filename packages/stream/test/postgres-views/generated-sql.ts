// The SQL for generated tables, transactions and views. QUORATE_VIEWS_SEEDS=100-199 runs other seeds.
import type { Query } from "../../sim/views/queries.ts";
import { COLUMNS, TABLES, type Write } from "../../sim/views/tables.ts";

const [FIRST = 0, LAST = FIRST] = (process.env["QUORATE_VIEWS_SEEDS"] ?? "1-6")
  .split("-")
  .map(Number);
export const SEEDS: readonly number[] = Array.from(
  { length: LAST - FIRST + 1 },
  (_, at) => FIRST + at,
);

/** Replaces all tables with empty inputs. */
export const RESET: string = [
  "DROP SCHEMA public CASCADE; CREATE SCHEMA public",
  ...TABLES.map(
    (table) => `CREATE TABLE ${table} (id int PRIMARY KEY,
      ${COLUMNS.map(({ name, type }) => `${name} ${type}`).join()});
      ALTER TABLE ${table} REPLICA IDENTITY FULL`,
  ),
].join(";");

export interface Output extends Required<Pick<Query, "view" | "sql" | "key">> {
  /** The columns and constraints of its table. */
  readonly definition: string;
}

/** A query without a key is grouped by all its columns. */
export function outputOf(query: Pick<Query, "view" | "sql" | "key" | "columns">): Output {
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
  return { view, sql, key, definition: parts.join() };
}

/** Returns a query for the rows in which a table differs from `expected`, labelled with `sql`. */
export function differencesOf(table: string, sql: string, expected: string = sql): string {
  return `(WITH expected AS (${expected}) SELECT $$${sql}$$ AS query, * FROM (
    SELECT 'missing ' || d::text AS difference FROM (TABLE expected EXCEPT ALL TABLE ${table}) d UNION ALL
    SELECT 'surplus ' || d::text FROM (TABLE ${table} EXCEPT ALL TABLE expected) d) d)`;
}

export function statementOf({ table, id, before, after }: Write): string {
  if (!after) return `DELETE FROM ${table} WHERE id = ${id}`;
  const values = after.map((text) => (text === null ? "NULL" : `$$${text}$$`)).join();
  if (!before) return `INSERT INTO ${table} VALUES (${id}, ${values})`;
  return `UPDATE ${table} SET (${COLUMNS.map(({ name }) => name).join()}) = (${values}) WHERE id = ${id}`;
}
