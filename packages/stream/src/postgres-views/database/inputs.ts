import type { CheckedTables } from "../../connectors/postgres/changes/changes-reader.ts";
import {
  describePublished,
  publish,
  type PublishedTable,
} from "../../connectors/postgres/changes/publication.ts";
import type { ValueParser } from "../../connectors/postgres/changes/row-parser.ts";
import type { Session } from "../../connectors/postgres/changes/session.ts";
import type { Table } from "../../connectors/postgres/changes/tables.ts";
import { type Columns, KINDS, parserOf } from "../definition/columns.ts";
import type { ViewsSettings } from "../definition/views-options.ts";
import { HAS_NO_NULL, type SchemaWatch } from "./schema-watch.ts";
import { setupError } from "./setup-error.ts";

interface ColumnFacts {
  readonly name: string;
  /**
   * The type below any domains. It is `record` for a composite type or an array of one, `anyenum`
   * for an enum, and `anyarray` for any other array.
   */
  readonly type: string;
  readonly isNullable: boolean;
  readonly isDeterministic: boolean | null;
}

/** Publishes the tables, checks that their changes are complete, and finds the columns' parsers. */
export async function prepareInputs(
  sql: Session,
  settings: ViewsSettings,
  tables: readonly Table[],
  version: number,
  schema: SchemaWatch,
): Promise<CheckedTables> {
  const { publication } = settings;
  const declared = new Map<string, ReadonlyMap<string, ValueParser>>();
  for (const table of tables) {
    const children = await sql.select(`SELECT FROM pg_inherits WHERE inhparent = ${table.oid}`);
    if (children.length > 0 && !table.isPartitioned)
      throw setupError(
        `cannot read ${table.name}, which other tables inherit from. Use partitions`,
      );
    declared.set(table.name, await parsersOf(sql, table, settings.tables.get(table.name)!, schema));
  }
  await publish(sql, publication, tables, version);
  const published: PublishedTable[] = [];
  for (const table of tables) {
    published.push(await describePublished(sql, publication, table, version));
    const { filter, types } = published.at(-1)!;
    const omitted = [...declared.get(table.name)!.keys()].find(
      (name) => !Object.hasOwn(types, name),
    );
    if (filter === null && omitted === undefined) continue;
    throw setupError(
      `would miss ${omitted ? `the column ${omitted}` : "rows"} of ${table.name} with the ` +
        `publication ${publication}. Publish the whole table, and compute generated columns in select`,
    );
  }
  return { tables: published, declared, onPartition: (table, oid) => schema.use(table, `${oid}`) };
}

async function parsersOf(
  sql: Session,
  table: Table,
  columns: Columns,
  schema: SchemaWatch,
): Promise<ReadonlyMap<string, ValueParser>> {
  const found = await sql.select<ColumnFacts[]>(`
    WITH RECURSIVE columns AS (
      SELECT attname, ${HAS_NO_NULL} AS has_no_null, attcollation, atttypid FROM pg_attribute
        WHERE attrelid = ${table.oid} AND attnum > 0 AND NOT attisdropped
      UNION ALL SELECT attname, has_no_null, attcollation, typbasetype
        FROM columns JOIN pg_type ON oid = atttypid WHERE typtype = 'd')
    SELECT attname AS name, CASE WHEN typtype = 'c' OR typelem IN (SELECT reltype FROM pg_class WHERE reltype > 0)
        THEN 'record' WHEN typtype = 'e' THEN 'anyenum' WHEN typcategory = 'A' THEN 'anyarray'
        ELSE typname END AS type,
      NOT has_no_null AS "isNullable", collisdeterministic AS "isDeterministic"
    FROM columns JOIN pg_type t ON t.oid = atttypid AND typtype <> 'd'
      LEFT JOIN pg_collation c ON c.oid = attcollation`);
  const parsers = Object.entries(columns).map(([name, kind]) => {
    const reject = (reason: string): never => {
      throw setupError(`cannot read ${table.name}.${name} as "${kind}", because ${reason}`);
    };
    const { type, isNullable, isDeterministic } =
      found.find((column) => column.name === name) ??
      reject(`the table has only the columns ${found.map((column) => column.name).join(", ")}`);
    const fitting = Object.keys(KINDS).find((each) => parserOf(each, type));
    // Adding or dropping an attribute changes such values without a trace in their table.
    if (!fitting || type === "record")
      reject(`its type ${type} is not supported. Leave it out, or store it as jsonb`);
    if (isDeterministic === false) reject("its collation takes different text to be equal");
    const remedy = `Declare it as "${fitting}${isNullable ? "?" : ""}"`;
    const parse = parserOf(kind, type) ?? reject(`its type is ${type}. ${remedy}`);
    if (isNullable && !kind.endsWith("?"))
      reject(`it can be NULL. ${remedy}, or make it NOT NULL and validate that`);
    // Renaming an enum label changes rows without a replication message, so the schema watch must
    // know each label that was read.
    const parseLabel: ValueParser = (label) => {
      schema.use(table.name, label);
      return parse(label);
    };
    return [name, type === "anyenum" ? parseLabel : parse] as const;
  });
  return new Map(parsers);
}
