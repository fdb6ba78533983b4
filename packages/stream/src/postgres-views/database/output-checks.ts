import { quoteText } from "../../connectors/postgres/quote-text.ts";
import { quoteName, type Session } from "../../connectors/postgres/changes/session.ts";
import { otherSpelling, type Table } from "../../connectors/postgres/changes/tables.ts";
import type { Output } from "../definition/views-options.ts";
import { setupError } from "./setup-error.ts";

export interface OutputTable extends Output {
  readonly oid: number;
  readonly sqlName: string;
  readonly columns: readonly {
    readonly name: string;
    readonly sqlType: string;
    readonly isNullable: boolean;
    readonly isJson: boolean;
  }[];
}

interface OutputFacts extends Omit<OutputTable, keyof Output> {
  /** The table, its partitions, and the tables of which it is a partition. */
  readonly family: readonly number[];
  readonly hasChildren: boolean;
  /** Whether a unique index has only columns of the key, and lets no NULL repeat. */
  readonly hasUniqueKey: boolean;
  /** The SQL statements that must be run before the table can be written. */
  readonly fixes: readonly string[];
}

/** Checks that each output can be written, and is neither an input nor another output. */
export async function checkOutputs(
  sql: Session,
  outputs: readonly Output[],
  inputs: readonly Table[],
): Promise<readonly OutputTable[]> {
  const tables: OutputTable[] = [];
  for (const output of outputs) {
    const { table, key } = output;
    const facts = await describeOutput(sql, output);
    if (!facts)
      throw setupError(
        `found no output table named ${table}. ${(await otherSpelling(sql, table)) ?? "Create it, or correct keep"}`,
      );
    const { family, columns, sqlName, fixes } = facts;
    if (inputs.some(({ oid }) => family.includes(oid)))
      throw setupError(`cannot write ${table}, which is also an input. Use another table`);
    if (tables.some(({ oid }) => family.includes(oid))) throw setupError(`keeps ${table} twice`);
    if (facts.hasChildren)
      throw setupError(`cannot write ${table}, which other tables inherit from. Use partitions`);
    for (const name of key) columnOf({ table, columns }, name);
    if (key.length > 0 && !facts.hasUniqueKey) {
      const index = `CREATE UNIQUE INDEX ON ${sqlName} (${key.map(quoteName).join(", ")}) NULLS NOT DISTINCT`;
      throw setupError(`needs a unique index on the key of ${table}`, [index]);
    }
    if (fixes.length > 0) throw setupError(`cannot write ${table}`, fixes);
    tables.push({ ...output, ...facts });
  }
  // Outputs follow the inputs with a delay, and are written one after another.
  const foreignKeys = await sql.select<{ fix: string }[]>(`
    SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname) AS fix
    FROM pg_constraint WHERE conrelid IN (${tables.map(({ oid }) => oid).join()})
      AND confrelid IN (${[...inputs, ...tables].map(({ oid }) => oid).join()})`);
  if (foreignKeys.length === 0) return tables;
  const fixes = foreignKeys.map(({ fix }) => fix);
  throw setupError("cannot keep a foreign key from an output to an input or output", fixes);
}

export function columnOf(
  { table, columns }: Pick<OutputTable, "table" | "columns">,
  name: string,
): OutputTable["columns"][number] {
  const column = columns.find((each) => each.name === name);
  if (column) return column;
  throw setupError(`found no column ${name} in ${table}. Add it, or leave it out with select`);
}

async function describeOutput(
  sql: Session,
  { table, key }: Output,
): Promise<OutputFacts | undefined> {
  const names = `ARRAY[${key.map(quoteText).join()}]::name[]`;
  const [facts] = await sql.select<OutputFacts[]>(`
    SELECT c.oid::int8, "sqlName",
      ARRAY(SELECT json_build_object('name', attname, 'sqlType', format_type(atttypid, atttypmod),
          'isNullable', NOT attnotnull,
          'isJson', (SELECT typoutput IN ('json_out'::regproc, 'jsonb_out'::regproc)
            FROM pg_type WHERE oid = atttypid))
        FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS columns,
      ARRAY(SELECT c.oid::int8 UNION SELECT relid::oid::int8 FROM pg_partition_tree(c.oid)
        UNION SELECT relid::oid::int8 FROM pg_partition_ancestors(c.oid)) AS family,
      relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid) AS "hasChildren",
      EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisunique AND indisvalid
        AND indpred IS NULL AND indnkeyatts = (SELECT count(*) FROM pg_attribute
          WHERE attrelid = c.oid AND attnum = ANY(indkey[0:indnkeyatts - 1])
            AND attname = ANY(${names}) AND (attnotnull OR indnullsnotdistinct))) AS "hasUniqueKey",
      ARRAY(SELECT format('GRANT %s ON %s TO %I', privilege, "sqlName", current_user)
          FROM unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) privilege
          WHERE NOT has_table_privilege(c.oid, privilege)
        UNION ALL SELECT format('GRANT TEMPORARY ON DATABASE %I TO %I', current_database(), current_user)
          WHERE NOT has_database_privilege(current_database(), 'TEMPORARY')
        UNION ALL SELECT format('ALTER TABLE %s SET LOGGED', "sqlName") WHERE relpersistence = 'u'
        UNION ALL SELECT format('ALTER ROLE %I BYPASSRLS', current_user)
          WHERE row_security_active(c.oid)) AS fixes
    FROM pg_class c, concat(relnamespace::regnamespace, '.', quote_ident(relname)) "sqlName"
    WHERE c.oid = to_regclass(${quoteText(table)}) AND relkind IN ('r', 'p')`);
  return facts;
}
