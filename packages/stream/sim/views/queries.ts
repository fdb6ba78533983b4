// Generates each query in three forms: a view, SQL, and a function of all rows.
import { integerBetween, pick, type Random, shuffled } from "@quorate/runtime";
import type { Columns } from "../../src/postgres-views/definition/columns.ts";
import type { Row, Value } from "../../src/postgres-views/core/rows.ts";
import type { View } from "../../src/postgres-views/definition/view.ts";
import { type AggregateName, aggregateOf, compare, decimalOf, groupsOf, textOf } from "./naive.ts";
import { COLUMNS, type Family, TABLES } from "./tables.ts";

interface Column {
  readonly name: string;
  readonly family: Family;
}

export interface Query {
  readonly operator: "table" | "filter" | "select" | "join" | "leftJoin" | "groupBy" | "collect";
  readonly columns: readonly Column[];
  /** Set if these columns are known to identify a row. */
  readonly key?: readonly string[];
  /** The number of tables in the SQL. The number of rows is exponential in it. */
  readonly scans: number;
  readonly view: View<Row>;
  readonly sql: string;
  readonly evaluate: (tables: ReadonlyMap<string, readonly Row[]>) => readonly Row[];
}

interface Expression {
  readonly family: Family;
  readonly sql: string;
  readonly compute: (left: Row, right?: Row) => Value;
}

const MAX_SCANS = 4;
/** These come last, because a list cannot be a key of another query. */
const COLLECTIONS = 2;

/** Each query reads tables or earlier queries, so they are nested and share operators. */
export function generateQueries(
  random: Random,
  count: number,
  declare: (table: string, columns: Columns) => View<Row>,
): readonly Query[] {
  const kinds = Object.fromEntries(COLUMNS.map(({ name, kind }) => [name, kind]));
  const list = COLUMNS.map(({ name, family }) => (family === "text" ? `${name}::text` : name));
  const queries = TABLES.map((table): Query => ({
    operator: "table",
    columns: COLUMNS,
    scans: 1,
    view: declare(table, kinds),
    sql: `SELECT ${list.join()} FROM ${table}`,
    evaluate: (tables) => tables.get(table)!,
  }));
  while (queries.length < TABLES.length + count) {
    const [input, other] = [pick(random, queries), pick(random, queries)];
    if (random.next() < 0.45 && input.scans + other.scans <= MAX_SCANS)
      queries.push(join(random, input, other));
    else queries.push(pick(random, [filter, select, groupBy, groupBy])(random, input));
  }
  const lists = Array.from({ length: COLLECTIONS }, () => collect(random, pick(random, queries)));
  return [...queries.slice(TABLES.length), ...lists];
}

function filter(random: Random, input: Query): Query {
  const column = pick(random, input.columns);
  const { name } = column;
  const test = (row: Row): boolean | null =>
    row[name] === null ? null : !isExact(column) || decimalOf(row[name]!).compare(1) >= 0;
  return {
    ...input,
    operator: "filter",
    view: input.view.filter(test),
    sql: `SELECT * FROM (${input.sql}) l WHERE ${name} ${isExact(column) ? ">= 1" : "IS NOT NULL"}`,
    evaluate: (tables) => input.evaluate(tables).filter(test),
  };
}

function select(random: Random, input: Query): Query {
  const { columns, list, build } = projection(random, referencesTo(input, "l"));
  return {
    operator: "select",
    columns,
    scans: input.scans,
    view: input.view.select(build),
    sql: `SELECT ${list} FROM (${input.sql}) l`,
    evaluate: (tables) => input.evaluate(tables).map((row) => build(row)),
  };
}

function join(random: Random, left: Query, right: Query): Query {
  const operator = pick(random, ["join", "leftJoin"] as const);
  const pairs = shuffled(random, left.columns)
    .flatMap((l) => {
      const partners = right.columns.filter((r) => l.family === r.family || [l, r].every(isNumber));
      return partners.length > 0 ? [[l, pick(random, partners)] as const] : [];
    })
    .slice(0, pick(random, [0, 1, 1, 1, 1, 2, 2, 3]));
  const on = Object.fromEntries(pairs.map(([l, r]) => [l.name, r.name]));
  const conditions = pairs.map(([l, r]) =>
    l.family === r.family ? `l.${l.name} = r.${r.name}` : `l.${exactly(l)} = r.${exactly(r)}`,
  );
  const isMatch = (l: Row, r: Row): boolean =>
    Object.entries(on).every(([a, b]) => l[a] !== null && textOf(l[a]!) === textOf(r[b]!));
  const references = [...referencesTo(left, "l"), ...referencesTo(right, "r")];
  const { columns, list, build } = projection(random, references);
  return {
    operator,
    columns,
    scans: left.scans + right.scans,
    view: left.view[operator](right.view, on, build),
    sql: `SELECT ${list} FROM (${left.sql}) l ${operator === "join" ? "" : "LEFT"}
      JOIN (${right.sql}) r ON ${conditions.join(" AND ") || "true"}`,
    evaluate(tables) {
      const others = right.evaluate(tables);
      return left.evaluate(tables).flatMap((l) => {
        const rows = others.filter((r) => isMatch(l, r)).map((r) => build(l, r));
        return rows.length === 0 && operator === "leftJoin" ? [build(l)] : rows;
      });
    },
  };
}

/** A view compares a float by its digits, whereas SQL would round the other side to a float. */
function exactly({ name, family }: Column): string {
  return family === "float8" ? `${name}::float8::text::numeric` : name;
}

function groupBy(random: Random, input: Query): Query {
  const keys = shuffled(random, input.columns).slice(0, pick(random, [0, 1, 1, 2, 3]));
  const key = keys.map(({ name }) => name);
  const aggregates = ["p", "q", "s", "t", "u", "v", "w"]
    .filter((name) => !key.includes(name))
    .slice(0, integerBetween(random, key.length > 0 ? 0 : 1, 6))
    .map((name) => ({ name, ...aggregate(random, pick(random, input.columns)) }));
  const list = [...key, ...aggregates.map(({ name, sql }) => `${sql} AS ${name}`)];
  const summarize = (rows: readonly Row[]): Row =>
    Object.fromEntries([
      ...key.map((name) => [name, rows[0]![name]]),
      ...aggregates.map(({ name, call, of, family }) => {
        const values = rows.map((row) => (of ? row[of]! : true));
        return [name, aggregateOf(call, family, values)];
      }),
    ]);
  return {
    operator: "groupBy",
    columns: [...keys, ...aggregates],
    key,
    scans: input.scans,
    view: input.view.groupBy(key, (group) =>
      Object.fromEntries(
        aggregates.map(({ name, call, of }) => [name, group[call as "count"](of)]),
      ),
    ),
    sql: `SELECT ${list.join()} FROM (${input.sql}) l GROUP BY (${key.join()})`,
    evaluate: (tables) => groupsOf(input.evaluate(tables), key).map(summarize),
  };
}

/** Orders by every collected column, because SQL leaves the order of ties open. */
function collect(random: Random, input: Query): Query {
  const keys = shuffled(random, input.columns).slice(0, pick(random, [0, 1, 1, 2]));
  const key = keys.map(({ name }) => name);
  const order = shuffled(random, input.columns)
    .slice(0, integerBetween(random, 1, 5))
    .map((column) => {
      const direction = pick(random, ["", " asc", " desc"]);
      const nulls = pick(random, ["", " nulls first", " nulls last"]);
      const collation = column.family === "text" ? ' collate "C"' : "";
      const sign = direction === " desc" ? -1 : 1;
      const nullSign = nulls ? (nulls.endsWith("first") ? -1 : 1) : sign;
      return { ...column, sign, nullSign, text: column.name + collation + direction + nulls };
    });
  const fields = order.slice(integerBetween(random, 0, order.length - 1));
  const names: Partial<Record<Family, string>> = {
    whole: "numeric",
    bool: "boolean",
    timestamptz: "timestamp",
  };
  const types = Object.fromEntries(
    fields.map(({ name, family }) => [name, names[family] ?? family]),
  );
  const orderBy = order.map(({ text }) => text);
  const pairs = fields.map(({ name, family }) =>
    family === "timestamptz"
      ? `'${name}', to_jsonb(${name} AT TIME ZONE 'UTC') #>> '{}' || CASE WHEN isfinite(${name}) THEN '+00:00' ELSE '' END`
      : `'${name}', ${name}::${types[name]}`,
  );
  const byOrder = (a: Row, b: Row): number =>
    order
      .map(({ name, family, sign, nullSign }) =>
        a[name] === null || b[name] === null
          ? nullSign * (Number(a[name] === null) - Number(b[name] === null))
          : sign * compare(family, a[name]!, b[name]!),
      )
      .find(Boolean) ?? 0;
  const fieldOf = (row: Row, { name, family }: Column): Value =>
    family === "timestamptz" && row[name] !== null
      ? (row[name] as string).replace(/ (.*)/, "T$1:00")
      : row[name]!;
  const keyOf = (row: Row): Row => Object.fromEntries(key.map((name) => [name, row[name]!]));
  const listOf = (rows: readonly Row[]): Row[] =>
    rows
      .toSorted(byOrder)
      .map((row) => Object.fromEntries(fields.map((field) => [field.name, fieldOf(row, field)])));
  const lists: Query = {
    operator: "collect",
    columns: [...keys, { name: "list", family: "jsonb" }],
    key,
    scans: input.scans,
    view: input.view.groupBy(key, (group) => ({
      list: group.collect(types as {}, { orderBy: orderBy as never }),
    })),
    sql: `SELECT ${[...key, `jsonb_agg(jsonb_build_object(${pairs.join()}) ORDER BY ${orderBy.join()}) AS list`].join()}
      FROM (${input.sql}) l GROUP BY (${key.join()})`,
    evaluate: (tables) =>
      groupsOf(input.evaluate(tables), key).map((rows) => ({
        ...keyOf(rows[0]!),
        list: rows.length > 0 ? listOf(rows) : null,
      })),
  };
  if (key.length === 0 || random.next() < 0.5) return lists;
  // As for orders without lines: a group whose key has a NULL finds no list.
  const on = Object.fromEntries(key.map((name) => [name, name]));
  const hasNull = (row: Row): boolean => key.some((name) => row[name] === null);
  return {
    ...lists,
    view: (input.view.groupBy(key, () => ({})) as View<Row>).leftJoin(
      lists.view,
      on,
      (left, right) => ({ ...left, list: right?.["list"] ?? [] }),
    ),
    sql: `SELECT ${key.join()}, coalesce(list, '[]') AS list FROM (SELECT DISTINCT ${key.join()} FROM (${input.sql}) l) l
      LEFT JOIN (${lists.sql}) r USING (${key.join()})`,
    evaluate: (tables) =>
      lists.evaluate(tables).map((row) => (hasNull(row) ? { ...row, list: [] } : row)),
  };
}

function aggregate(
  random: Random,
  column: Column,
): { call: AggregateName; of?: string; family: Family; sql: string } {
  if (random.next() < 0.1) return { call: "count", family: "whole", sql: "count(*)" };
  const { name: of, family } = column;
  const calls: AggregateName[] = ["count", "countDistinct"];
  if (family !== "text" && family !== "bool") calls.push("min", "max");
  if (isExact(column)) calls.push("sum", "sum", "avg");
  const call = pick(random, calls);
  const sql = call === "countDistinct" ? `count(DISTINCT ${of})` : `${call}(${of})`;
  if (call !== "avg") return { call, of, sql, family: call.startsWith("count") ? "whole" : family };
  // In SQL, trailing zeros can add digits to a quotient. A Decimal has none.
  const quotient = `trim_scale(sum(${of})::numeric) / count(${of})`;
  return { call, of, family: "numeric", sql: family === "whole" ? sql : quotient };
}

function referencesTo({ columns }: Query, side: "l" | "r"): readonly Expression[] {
  return columns.map(({ name, family }) => ({
    family,
    sql: `${side}.${name}`,
    compute: (left, right) => (side === "l" ? left : right)?.[name] ?? null,
  }));
}

function projection(
  random: Random,
  references: readonly Expression[],
): { columns: readonly Column[]; list: string; build: (left: Row, right?: Row) => Row } {
  const columns = shuffled(random, references)
    .slice(0, integerBetween(random, 1, 6))
    .map((first) =>
      isExact(first) && random.next() < 0.4
        ? pick(random, [coalesce, difference])(first, pick(random, references.filter(isExact)))
        : first,
    )
    .map((expression, at) => ({ name: `c${at}`, ...expression }));
  return {
    columns,
    list: columns.map(({ name, sql }) => `${sql} AS ${name}`).join(),
    build: (left, right) =>
      Object.fromEntries(columns.map(({ name, compute }) => [name, compute(left, right)])),
  };
}

/** Mixes numbers, bigints and decimals in one column. */
function coalesce(a: Expression, b: Expression): Expression {
  return {
    family: "numeric",
    sql: `coalesce(${a.sql}, ${b.sql})`,
    compute: (left, right) => a.compute(left, right) ?? b.compute(left, right),
  };
}

function difference(a: Expression, b: Expression): Expression {
  return {
    family: "numeric",
    sql: `${a.sql}::numeric - ${b.sql}`,
    compute(left, right) {
      const [x, y] = [a.compute(left, right), b.compute(left, right)];
      return x === null || y === null ? null : decimalOf(x).minus(decimalOf(y));
    },
  };
}

function isExact({ family }: Pick<Column, "family">): boolean {
  return family === "whole" || family === "numeric";
}

function isNumber(column: Column): boolean {
  return isExact(column) || column.family === "float8";
}
