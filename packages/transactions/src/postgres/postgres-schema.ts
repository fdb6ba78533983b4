import { messageOf } from "@quorate/runtime/options/internal";
import { TransactionsError } from "../transactions-error.ts";
import { codeOf, type PostgresClient, type PostgresPool } from "./postgres-client.ts";
import { locateTables, withClient } from "./postgres-connections.ts";

/** Database objects that one feature needs. */
export interface Schema {
  /** Its tables, whose names start with `quorate_`, and the privileges needed on each. */
  readonly tables: Readonly<Record<string, readonly string[]>>;
  /** Returns whether the objects are up to date. Called only if all tables exist. */
  readonly isCurrent?: (client: PostgresClient) => Promise<boolean>;
  /** Creates or upgrades the objects. The statements run in one transaction. */
  readonly sql: string;
}

/** Errors from creating an object at the same time as another process. */
const CREATED_CONCURRENTLY = new Set(["23505", "42710", "42723", "42P07"]);
/** No privilege, no schema to create in, and a read-only session. */
const CANNOT_CREATE = new Set(["42501", "3F000", "25006"]);

/**
 * A table later in the search path counts only for a role that cannot create its own. Applications
 * in different schemas thus do not share a table by accident.
 */
const FIND_MISSING = `select name from unnest($1::text[]) name where not exists (
  select from pg_catalog.pg_class where oid = to_regclass(name) and (
    relnamespace = quote_ident(current_schema())::regnamespace
    or not has_schema_privilege(current_schema(), 'create')))`;

const FIND_MISSING_GRANTS = `select format('grant %s on %s to %I',
    string_agg(privilege, ', '), name::regclass, current_user) as "grant"
  from json_each($1) as needed (name, privileges), json_array_elements_text(privileges) as privilege
  where not has_table_privilege(name, privilege) group by name order by name`;

/**
 * Creates the objects unless they exist, in which case no DDL runs.
 *
 * @throws {TransactionsError} `unsuitable` if they are missing and the role may not create them,
 * or if the role lacks a privilege on a table.
 */
export async function ensureSchema(pool: PostgresPool, schema: Schema): Promise<void> {
  await createIfMissing(pool, schema);
  const { rows } = await withClient(pool, "control", (client) =>
    client.query(FIND_MISSING_GRANTS, [JSON.stringify(schema.tables)]),
  );
  if (rows.length === 0) return;
  const grants = rows.map((row) => String(row["grant"])).join("; ");
  throw new TransactionsError("unsuitable", `the pool's role needs privileges: ${grants}`);
}

async function createIfMissing(pool: PostgresPool, schema: Schema): Promise<void> {
  const tables = Object.keys(schema.tables);
  const inspect = async (client: PostgresClient): Promise<string | undefined> => {
    const { rows } = await client.query(FIND_MISSING, [tables]);
    if (rows[0]) return `the table ${String(rows[0]["name"])} does not exist`;
    await locateTables(pool, client);
    if (!schema.isCurrent || (await schema.isCurrent(client))) return undefined;
    return `the schema of ${tables.join(", ")} is incomplete or out of date`;
  };
  const problem = await withClient(pool, "control", inspect);
  if (problem === undefined) return;
  try {
    await withClient(pool, "completion", async (client) => {
      await client.query(schema.sql);
      await locateTables(pool, client);
    });
  } catch (cause) {
    const code = codeOf(cause) ?? "";
    if (CREATED_CONCURRENTLY.has(code) && !(await withClient(pool, "control", inspect))) return;
    if (!CANNOT_CREATE.has(code)) throw cause;
    const message =
      `${problem}, and this role cannot create it (${messageOf(cause)}); ` +
      "add the SQL that `quorate-transactions schema` prints to your migrations";
    throw new TransactionsError("unsuitable", message, { cause });
  }
}
