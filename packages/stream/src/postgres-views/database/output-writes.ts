// Writes the rows of a view in the session's open transaction. Values travel as a JSON literal,
// and the server converts each to its column's type. A parameter would not do: the server has no
// timeout for a client that stops while sending one, which would keep the status row locked.
import { StreamError } from "../../base/stream-error.ts";
import { quoteText } from "../../connectors/postgres/quote-text.ts";
import { quoteName, type Session } from "../../connectors/postgres/changes/session.ts";
import type { Bag } from "../core/bag.ts";
import {
  comparable,
  isList,
  keyOf,
  negativeCount,
  type Row,
  toJson,
  type Value,
  valueAt,
} from "../core/rows.ts";
import { columnOf, type OutputTable } from "./output-checks.ts";
import { setupError } from "./setup-error.ts";

/** A statement's literal ends with the row that brings it to this many characters. */
const MAX_LITERAL_LENGTH = 2 ** 20;
const STAGED = "pg_temp.quorate_staged";

interface Change {
  readonly row: Row;
  /**
   * In `applyChanges`, 1 inserts the row, -1 deletes it, and 0 updates it. In `replaceRows`, it is
   * the number of copies that the view has.
   */
  readonly weight: number;
}

/** Makes the table equal to all rows of its view, and writes only those that differ. */
export async function replaceRows(sql: Session, table: OutputTable, bag: Bag): Promise<void> {
  const [first] = bag.values();
  if (!first) return void (await sql.command(`DELETE FROM ${table.sqlName}`));
  for (const { row, weight } of bag.values()) {
    if (weight < 0) throw negativeCount();
    for (const name of table.key) comparable(valueAt(row, name), name);
  }
  const { names, keys, definition, update, insert, differs } = clausesOf(table, first.row);
  await sql.command(`CREATE TABLE ${STAGED} (${definition})`);
  for (const source of sourcesOf(bag.values(), names, definition))
    await sql.command(`INSERT INTO ${STAGED} SELECT * FROM ${source}`);
  await sql.command(`ANALYZE ${STAGED}`);
  const key = keys.map(({ from }) => from).join();
  const [duplicate] = await sql.select<{ key: string }[]>(`
    SELECT ROW(${key})::text AS key FROM ${STAGED} s GROUP BY (${key}) HAVING sum(weight) > 1 LIMIT 1`);
  if (duplicate) {
    const shown = `(${table.key.join(", ")}) = ${JSON.stringify(duplicate.key)}`;
    throw setupError(
      `has several rows for ${table.table} with ${shown}. Extend the key, or group by it`,
    );
  }
  // Arrays take two NULLs to be equal, and unlike IS NOT DISTINCT FROM, they allow a hash join.
  const matches = all(
    keys.map(({ to, from, isNullable }) =>
      isNullable ? `ARRAY[t.${to}] = ARRAY[${from}]` : `t.${to} = ${from}`,
    ),
  );
  // Without a key, the view has one row. If the table has several, all are deleted first.
  const isSurplus =
    keys.length > 0
      ? `NOT EXISTS (SELECT FROM ${STAGED} s WHERE ${matches})`
      : `(SELECT count(*) FROM ${table.sqlName}) > 1`;
  await sql.command(`
    DELETE FROM ${table.sqlName} t WHERE ${isSurplus};
    MERGE INTO ${table.sqlName} t USING ${STAGED} s ON ${matches}
      WHEN MATCHED AND ${differs} THEN ${update} WHEN NOT MATCHED THEN ${insert};
    DROP TABLE ${STAGED}`);
}

/** Applies the changes of a view to a table that equals its previous rows. */
export async function applyChanges(sql: Session, table: OutputTable, bag: Bag): Promise<void> {
  for (const changes of byNullColumns(table, bag)) {
    const { row } = changes[0]!;
    const { names, keys, definition, update, insert } = clausesOf(table, row);
    const matches = all(
      keys.map(({ name, to, from }) => `t.${to} ${row[name] === null ? "IS NULL" : `= ${from}`}`),
    );
    let written = 0;
    for (const source of sourcesOf(changes, names, definition)) {
      const text = `MERGE INTO ${table.sqlName} t USING ${source} ON ${matches}
        WHEN MATCHED AND s.weight = -1 THEN DELETE WHEN MATCHED AND s.weight = 0 THEN ${update}
        WHEN NOT MATCHED AND s.weight = 1 THEN ${insert}`;
      written += (await sql.query({ text })).rowCount ?? 0;
    }
    // A change writes nothing if it inserts a key that exists, or updates or deletes a missing one.
    if (written !== changes.length) throw mismatch(table);
  }
}

/** Returns one change per key, grouped by the key's NULL columns so that each can use the index. */
function byNullColumns(table: OutputTable, bag: Bag): Iterable<readonly Change[]> {
  const byKey = new Map<unknown, Change>();
  for (const change of bag.values()) {
    const key = keyOf(change.row, table.key);
    const other = byKey.get(key);
    if (Math.abs(change.weight) > 1 || (other && other.weight !== -change.weight))
      throw mismatch(table);
    // A removed and an added row with the same key become one update to the added row.
    byKey.set(key, other ? { row: (change.weight > 0 ? change : other).row, weight: 0 } : change);
  }
  const groups = Map.groupBy(byKey.values(), ({ row }) =>
    table.key.map((name) => row[name] === null).join(),
  );
  return groups.values();
}

function mismatch({ table }: OutputTable): StreamError {
  const message = `the keys of ${table} differ from those of its view. The view has a key twice, or another program or a trigger has interfered`;
  return new StreamError("sink-failed", message);
}

/** Parts of a statement with the output `t` and the view's rows `s`. */
interface Clauses extends Record<"definition" | "update" | "insert" | "differs", string> {
  readonly names: readonly string[];
  readonly keys: readonly { name: string; to: string; from: string; isNullable: boolean }[];
}

function clausesOf(table: OutputTable, row: Row): Clauses {
  // Throws if the view does not have a column of the key.
  for (const name of table.key) valueAt(row, name);
  const names = Object.keys(row);
  const columns = names.map((name, at) => {
    const { sqlType, isNullable, isJson } = columnOf(table, name);
    // As a field of the literal, the text for a JSON column would become a JSON string.
    const [type, cast] = isJson ? ["text", `::${sqlType}`] : [sqlType, ""];
    return { name, type, isNullable, to: quoteName(name), from: `s.c${at}${cast}` };
  });
  const definition = `weight int8, ${columns.map(({ type }, at) => `c${at} ${type}`).join()}`;
  const targets = columns.map(({ to }) => to).join();
  const values = columns.map(({ from }) => from).join();
  return {
    names,
    keys: table.key.map((name) => columns[names.indexOf(name)]!),
    definition,
    update: `UPDATE SET (${targets}) = ROW(${values})`,
    insert: `INSERT (${targets}) VALUES (${values})`,
    differs: `ROW(${columns.map(({ to }) => `t.${to}`).join()})::text <> ROW(${values})::text`,
  };
}

/** Returns a JSON string with the value's text. The text of a list is itself JSON. */
function jsonOf(value: Value): string {
  return toJson(isList(value) ? toJson(value) : String(value));
}

function all(conditions: readonly string[]): string {
  return conditions.join(" AND ") || "true";
}

/** Yields the rows in chunks, each as a FROM item `s` with the columns `weight`, `c0`, `c1`, … */
function* sourcesOf(
  changes: Iterable<Change>,
  names: readonly string[],
  definition: string,
): Generator<string> {
  let json = "";
  const source = (): string => `json_to_recordset(${quoteText(`${json}]`)}) s (${definition})`;
  for (const { row, weight } of changes) {
    json += `${json ? "," : "["}{"weight":${weight}`;
    for (const [at, name] of names.entries())
      if (row[name] !== null) json += `,"c${at}":${jsonOf(row[name]!)}`;
    json += "}";
    if (json.length < MAX_LITERAL_LENGTH) continue;
    yield source();
    json = "";
  }
  if (json) yield source();
}
