/** The SQL that `quorate-transactions schema` prints. */
import { describeValue } from "@quorate/runtime/options/internal";
import { MYSQL_ACTIONS_TABLE } from "../mysql/mysql-actions.ts";
import { MYSQL_DECISIONS_TABLE } from "../mysql/mysql-decisions.ts";
import type { MysqlUndo } from "../mysql/mysql-undo.ts";
import { MYSQL_UNDO_SCHEMA } from "../mysql/undo-schema.ts";
import { ACTIONS_INDEX, ACTIONS_TABLE } from "../postgres/postgres-actions.ts";
import { DECISIONS_TABLE } from "../postgres/postgres-decisions.ts";
import { OUTBOX_NONCE, OUTBOX_TABLE } from "../postgres/postgres-outbox.ts";
import { guardTable, UNDO_SCHEMA } from "../postgres/undo-sql.ts";
import { TransactionsError } from "../transactions-error.ts";
import { loadExport } from "./user-module.ts";

export type Database = "postgres" | "mysql";

export interface SchemaFlags {
  readonly parts?: readonly string[];
  /** Tables to guard for undo. */
  readonly guard?: readonly string[];
  /** The application's role, or `user@host` for MySQL. */
  readonly grant?: string;
  /** A file that exports `mysqlUndo(pool)`. */
  readonly module?: string;
}

interface Part {
  readonly statements: readonly string[];
  /** The tables that the application reads and writes. */
  readonly tables: readonly string[];
}

const POSTGRES_ACTIONS = [ACTIONS_TABLE, ACTIONS_INDEX];
const PARTS: Readonly<Record<Database, Readonly<Record<string, Part>>>> = {
  postgres: {
    decisions: { statements: [DECISIONS_TABLE], tables: ["quorate_decisions"] },
    actions: { statements: POSTGRES_ACTIONS, tables: ["quorate_actions"] },
    outbox: { statements: [OUTBOX_TABLE, OUTBOX_NONCE], tables: ["quorate_outbox"] },
    undo: {
      statements: [...POSTGRES_ACTIONS, UNDO_SCHEMA],
      tables: ["quorate_actions"],
    },
  },
  mysql: {
    decisions: { statements: [MYSQL_DECISIONS_TABLE], tables: ["quorate_decisions"] },
    actions: { statements: [MYSQL_ACTIONS_TABLE], tables: ["quorate_actions"] },
    undo: { statements: [MYSQL_ACTIONS_TABLE, ...MYSQL_UNDO_SCHEMA], tables: [] },
  },
};
const READ_WRITE = "select, insert, update, delete";

/**
 * Returns the statements in order, without terminators.
 *
 * @throws {TransactionsError} `invalid-option`, or `unsuitable` if a table cannot be guarded.
 */
export async function schemaStatements(
  database: Database,
  { parts: chosen, guard = [], grant, module }: SchemaFlags,
): Promise<readonly string[]> {
  const available = Object.keys(PARTS[database]);
  const names = new Set(chosen ?? available);
  for (const name of names) {
    if (available.includes(name)) continue;
    const message = `unknown part ${describeValue(name)}; ${database} has ${available.join(", ")}`;
    throw new TransactionsError("invalid-option", message);
  }
  if (guard.length > 0) names.add("undo");
  const parts = Object.entries(PARTS[database]).flatMap(([name, part]) =>
    names.has(name) ? [part] : [],
  );
  const statements = [...new Set(parts.flatMap((part) => part.statements))];
  const tables = [...new Set(parts.flatMap((part) => part.tables))];
  if (database === "postgres") {
    statements.push(...guard.map((table) => guardTable(table)));
    if (grant !== undefined) statements.push(...postgresGrants(tables, names.has("undo"), grant));
  } else {
    statements.push(...(await mysqlGuards(guard, module)));
    if (grant !== undefined) statements.push(...mysqlGrants(tables, names.has("undo"), grant));
  }
  // Escaping them for the terminal would change the SQL.
  if (statements.some((sql) => /[^\P{Cc}\n\t]/u.test(sql))) {
    throw new TransactionsError("invalid-option", "names must not contain control characters");
  }
  return statements.map((sql) => sql.trim().replace(/;$/, ""));
}

/** Formats statements as a script for `psql` or `mysql`. */
export function schemaScript(database: Database, statements: readonly string[]): string {
  const terminated = statements.map((sql) =>
    database === "mysql" && sql.includes(";") ? `delimiter //\n${sql}//\ndelimiter ;` : `${sql};`,
  );
  const server = database === "postgres" ? "PostgreSQL" : "MySQL and MariaDB";
  const title = `-- Schema of @quorate/transactions for ${server}.`;
  const hint = '-- See "quorate-transactions schema --help" for other databases, parts and grants.';
  return [`${title}\n${hint}`, ...terminated].join("\n\n");
}

/** MySQL's triggers list every column, so their SQL depends on the table's current definition. */
async function mysqlGuards(
  tables: readonly string[],
  module: string | undefined,
): Promise<readonly string[]> {
  if (tables.length === 0) return [];
  if (module === undefined) {
    const message =
      "--guard for MySQL reads the table's columns from the database; add --module with a file " +
      "that exports mysqlUndo(pool)";
    throw new TransactionsError("invalid-option", message);
  }
  const undo = await loadExport<MysqlUndo<unknown, unknown>>(module, "mysqlUndo()", ["guardSql"]);
  const statements: string[] = [];
  for (const table of new Set(tables)) statements.push(...(await undo.guardSql(table)));
  return statements;
}

function postgresGrants(tables: readonly string[], hasUndo: boolean, role: string): string[] {
  const to = `to "${role.replaceAll('"', '""')}"`;
  const grants = [`grant ${READ_WRITE} on ${tables.join(", ")} ${to}`];
  // The triggers write these two tables with their owner's privileges.
  if (hasUndo) grants.push(`grant select, delete on quorate_locks, quorate_undo ${to}`);
  return grants;
}

/** Only MySQL 8 runs the statements in `/*!80016`. MariaDB needs neither privilege. */
function mysqlGrants(tables: readonly string[], hasUndo: boolean, account: string): string[] {
  const match = /^([\w.$-]+)(?:@([\w.%:/-]+))?$/.exec(account);
  if (!match) {
    const message = `--grant must be user or user@host, not ${describeValue(account)}`;
    throw new TransactionsError("invalid-option", message);
  }
  const to = `to '${match[1]}'@'${match[2] ?? "%"}'`;
  const xa = `/*!80016 grant xa_recover_admin on *.* ${to} */`;
  if (!hasUndo) return [...tables.map((table) => `grant ${READ_WRITE} on ${table} ${to}`), xa];
  // Each `guard` may create or rename a table, so undo needs privileges on the whole database.
  return [
    `grant ${READ_WRITE}, execute on * ${to}`,
    `/*!80016 grant select on performance_schema.* ${to} */`,
    xa,
  ];
}
