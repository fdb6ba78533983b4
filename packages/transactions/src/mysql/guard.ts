/**
 * Installs and verifies the guard of a table: the triggers that lock each written row and save its
 * images. An image is a copy of a row before or after a write, from which an undo restores it.
 * Images are stored in three kinds of tables:
 *
 * - The image table receives all new images. Its columns match those of the guarded table.
 * - An archive is an earlier image table, renamed when the guarded table's columns changed. An undo
 *   still reads it, and it is dropped once it is empty.
 * - A detached archive belongs to a table that was replaced by another of the same name, or that
 *   lost its triggers. Its rows may not belong in the present table, so an undo that needs them is
 *   blocked until an operator renames it to an archive.
 */
import { randomBytes } from "node:crypto";
import { TransactionsError } from "../transactions-error.ts";
import {
  type Catalog,
  columnNamed,
  type Db,
  describeTable,
  type ForeignKey,
  isTable,
  literal,
  primaryKeyOf,
  printed,
  quoted,
  type Table,
  tablesStartingWith,
  type Trigger,
} from "./catalog.ts";
import {
  archivePrefixOf,
  copiesInLocalTime,
  detachedPrefixOf,
  dropTriggersSql,
  fitsRows,
  hasAnyTrigger,
  hasCurrentTriggers,
  IMAGE_KEY,
  imageTableOf,
  imageTableSql,
  isOwnName,
  relockSql,
  triggerSql,
} from "./guard-sql.ts";
import { rowsOf } from "./mysql-client.ts";
import { ENTER_SESSION, ifAllowed, LEAVE_SESSION } from "./undo-schema.ts";

/** Serializes `guard` calls on one database. The server releases it when the session ends. */
const GUARD_LOCK = "left(concat('quorate/', database()), 64)";
const GUARD_WAIT_SECONDS = 60;

/**
 * - `guarded`: the triggers and the image table match the table, so every write is recorded.
 * - `unguarded`: the table has never been guarded, or its columns or keys have changed since.
 * - `replaced`: an image table exists, but the table has none of the triggers that wrote it.
 */
type GuardState = "guarded" | "unguarded" | "replaced";

/** A table whose writes can be undone, and what exists of its guard. */
interface Inspection {
  readonly table: Table;
  readonly imageTable: Table | undefined;
  readonly triggers: readonly Trigger[];
  readonly state: GuardState;
}

/**
 * Creates or updates a table's triggers and image table. Runs no DDL if they are current. The
 * caller must close the connection after an error.
 *
 * @throws {TransactionsError} `unsuitable`, `unavailable`.
 */
export async function guardTable(db: Db, catalog: Catalog, name: string): Promise<void> {
  const [lock] = await rowsOf(db, `select get_lock(${GUARD_LOCK}, ${GUARD_WAIT_SECONDS}) as held`);
  if (Number(lock?.["held"]) !== 1) {
    const reason = `another call of guard has not finished within ${GUARD_WAIT_SECONDS} s`;
    throw new TransactionsError("unavailable", `cannot guard ${printed(name)}: ${reason}`);
  }
  const found = await inspect(db, catalog, name, "guard");
  await db.query(ENTER_SESSION);
  if (found.state === "guarded") {
    if (await needsUpgrade(db, found)) await ifAllowed(install(db, found));
  } else if (!(await ifAllowed(install(db, found)))) {
    throw new TransactionsError(
      "unsuitable",
      `cannot guard ${printed(name)}: this user may not create its triggers and image table; run ` +
        `the SQL that "quorate-transactions schema" prints and the statements of ` +
        `guardSql(${printed(name)}) in a migration, and grant this user EXECUTE on the database`,
    );
  }
  await ifAllowed(dropEmptyArchives(db, found.table.name));
  await db.query(LEAVE_SESSION);
  await db.query(`do release_lock(${GUARD_LOCK})`);
}

/**
 * Returns the statements that guard a table, without running them. They work whether or not the
 * database that runs them has guarded the table before.
 *
 * @throws {TransactionsError} `unsuitable`.
 */
export async function guardSql(db: Db, catalog: Catalog, name: string): Promise<readonly string[]> {
  const { table, triggers } = await inspect(db, catalog, name, "guard");
  const archive = uniqueName(archivePrefixOf(table.name));
  return [
    ENTER_SESSION,
    // A placeholder, because `rename table` has no `if exists` in MySQL.
    `create table if not exists ${quoted(imageTableOf(table.name))} (id int primary key)`,
    ...imageTableSql(table, archive),
    `lock tables ${quoted(table.name)} write`,
    ...triggerSql(table, triggers),
    "unlock tables",
    // Drops the archive if it is empty.
    `set @quorate_sql = if(exists (select 1 from ${archive}), 'do 0', 'drop table ${archive}')`,
    "prepare quorate_statement from @quorate_sql",
    "execute quorate_statement",
    "deallocate prepare quorate_statement",
    LEAVE_SESSION,
  ];
}

/** @throws {TransactionsError} `unsuitable` unless the triggers record every write to the table. */
export async function requireGuarded(db: Db, catalog: Catalog, name: string): Promise<void> {
  if ((await inspect(db, catalog, name, "write")).state === "guarded") return;
  const hint = (await catalog.hasProcedures(db))
    ? ""
    : `; if it is guarded, run the SQL that "quorate-transactions schema" prints and grant this ` +
      "user EXECUTE on the database, so that it can see the triggers";
  throw new TransactionsError(
    "unsuitable",
    `cannot undo writes to ${printed(name)}: the table is not guarded, or has changed since; ` +
      `call guard(${printed(name)})${hint}`,
  );
}

/**
 * @param occasion Whether the table is about to be guarded, or a transaction has written it.
 * @throws {TransactionsError} `unsuitable` if no guard could undo the table's writes.
 */
async function inspect(
  db: Db,
  catalog: Catalog,
  name: string,
  occasion: "guard" | "write",
): Promise<Inspection> {
  const unsuitable = (reason: string): Error =>
    new TransactionsError("unsuitable", `cannot undo writes to ${printed(name)}: ${reason}`);
  const table = await describeTable(db, name);
  if (!table) throw unsuitable("the pool's database has no such table");
  if (table.type !== "BASE TABLE") throw unsuitable(`its type is ${table.type}, not BASE TABLE`);
  const triggers = await catalog.triggers(db, table.name);
  // A write that can cascade locks the child table, and is rejected when that one is inspected.
  const foreignKeys = (await catalog.foreignKeys(db, table.name)).filter(
    ({ child }) => occasion === "guard" || isTable(child, table.name),
  );
  const problems = problemsOf(table, triggers, foreignKeys);
  if (problems.length > 0) throw unsuitable(problems.join("; "));
  const imageTable = await describeTable(db, imageTableOf(table.name));
  if (!imageTable && (await hasCaseTwin(db, imageTableOf(table.name)))) {
    throw unsuitable("its name differs only in case from that of a guarded table; rename it");
  }
  return { table, imageTable, triggers, state: stateOf(table, imageTable, triggers) };
}

function stateOf(
  table: Table,
  imageTable: Table | undefined,
  triggers: readonly Trigger[],
): GuardState {
  if (fitsRows(imageTable, table) && hasCurrentTriggers(table, triggers)) return "guarded";
  return imageTable && !hasAnyTrigger(table, triggers) ? "replaced" : "unguarded";
}

/**
 * Whether an image table has this name in another case. The names of constraints and triggers are
 * case-insensitive, so those of the two tables would collide.
 */
async function hasCaseTwin(db: Db, imageTable: string): Promise<boolean> {
  const existing = await tablesStartingWith(db, imageTableOf(""));
  return existing.some((name) => name.toLowerCase() === imageTable.toLowerCase());
}

function problemsOf(
  table: Table,
  triggers: readonly Trigger[],
  foreignKeys: readonly ForeignKey[],
): readonly string[] {
  const list = (named: readonly { readonly name: string }[]): string =>
    named.map(({ name }) => printed(name)).join(", ");
  const key = primaryKeyOf(table);
  const cascades = foreignKeys.filter((foreignKey) => foreignKey.cascades);
  const others = triggers.filter(({ name }) => !isOwnName(name));
  return [
    isOwnName(table.name) && "names that start with quorate_ are reserved",
    IMAGE_KEY.some((name) => columnNamed(table.columns, name)) &&
      `the column names ${IMAGE_KEY.join(" and ")} are reserved`,
    table.engine !== "InnoDB" &&
      `its engine is ${table.engine}, which keeps writes after a rollback; convert it to InnoDB`,
    (key.length === 0 || key.some(({ expression }) => expression !== "")) &&
      "it has no primary key without generated columns; add one",
    cascades.length > 0 &&
      `foreign keys that cascade or set null (${list(cascades)}) write rows without firing ` +
        "triggers; change them to RESTRICT",
    others.length > 0 &&
      `it has other triggers (${list(others)}), which an undo would fire again; drop them and ` +
        "let the transaction make their writes",
  ].filter((problem) => problem !== false);
}

/** Whether the triggers are those of an earlier version, which shift timestamps in MySQL. */
async function needsUpgrade(db: Db, { table, triggers }: Inspection): Promise<boolean> {
  if (!copiesInLocalTime(table, triggers)) return false;
  const [server] = await rowsOf(db, "select version() as version");
  return !String(server?.["version"]).includes("MariaDB");
}

/** Always replaces the triggers, because other processes notice a change by their creation time. */
async function install(db: Db, found: Inspection): Promise<void> {
  const { table, imageTable, state } = found;
  if (state === "replaced") {
    await detachImages(db, table);
  } else if (!fitsRows(imageTable, table)) {
    const archive = imageTable && uniqueName(archivePrefixOf(table.name));
    await runAll(db, imageTableSql(table, archive));
  }
  if (state !== "guarded") await relockUndecidedRows(db, table);
  await replaceTriggers(db, found);
}

/** Detaches the image table and the archives of a table's predecessor, and creates a new one. */
async function detachImages(db: Db, table: Table): Promise<void> {
  const detached = detachedPrefixOf(table.name);
  for (const archive of await tablesStartingWith(db, archivePrefixOf(table.name))) {
    await rowsOf(db, `rename table ${quoted(archive)} to ${uniqueName(detached)}`);
  }
  await runAll(db, [...dropTriggersSql(table), ...imageTableSql(table, uniqueName(detached))]);
}

/**
 * Locks the rows that have images again. A lock is derived from the primary key's columns and
 * collations, which may have changed.
 */
async function relockUndecidedRows(db: Db, table: Table): Promise<void> {
  const archives = await tablesStartingWith(db, archivePrefixOf(table.name));
  for (const name of [imageTableOf(table.name), ...archives]) {
    if (name.startsWith(detachedPrefixOf(table.name))) continue;
    const images = await describeTable(db, name);
    const sql = images && relockSql(table, images);
    if (sql) await rowsOf(db, sql);
  }
}

async function replaceTriggers(db: Db, { table, triggers, state }: Inspection): Promise<void> {
  // While a trigger is missing, a writer could change a row that a branch has locked.
  const isLocked = await ifAllowed(rowsOf(db, `lock tables ${quoted(table.name)} write`));
  if (!isLocked && (await hasUndecidedWrites(db, table.name))) {
    // An upgrade can wait for the next call.
    if (state === "guarded") return;
    throw new TransactionsError(
      "unsuitable",
      `cannot guard ${printed(table.name)} while transactions that wrote it are undecided: grant ` +
        "this user LOCK TABLES, or call guard again after they have finished",
    );
  }
  await runAll(db, [...triggerSql(table, triggers), "unlock tables"]);
}

async function hasUndecidedWrites(db: Db, table: string): Promise<boolean> {
  const sql = `select 1 from quorate_undo where relation = ${literal(table)} limit 1`;
  return (await rowsOf(db, sql)).length > 0;
}

/** No trigger writes to an archive, so an empty one stays empty. */
async function dropEmptyArchives(db: Db, table: string): Promise<void> {
  for (const archive of await tablesStartingWith(db, archivePrefixOf(table))) {
    const rows = await rowsOf(db, `select 1 from ${quoted(archive)} limit 1`);
    if (rows.length === 0) await rowsOf(db, `drop table if exists ${quoted(archive)}`);
  }
}

async function runAll(db: Db, statements: readonly string[]): Promise<void> {
  for (const sql of statements) await rowsOf(db, sql);
}

function uniqueName(prefix: string): string {
  return prefix + randomBytes(6).toString("hex");
}
