/** Finds and locks a table and its image table, and checks that they still belong together. */
import { TransactionsError } from "../transactions-error.ts";
import {
  type Catalog,
  type Db,
  describeTable,
  type ForeignKey,
  printed,
  quoted,
  type Table,
  tablesStartingWith,
  type Trigger,
} from "./catalog.ts";
import {
  archivePrefixOf,
  detachedPrefixOf,
  hasAnyTrigger,
  imageTableOf,
  type WriteKind,
} from "./guard-sql.ts";
import { errorNumberOf, rowsOf } from "./mysql-client.ts";

/** One write to one row, as recorded in `quorate_undo`. */
export interface Write {
  readonly number: number;
  readonly kind: WriteKind;
}

/** The definitions of a table and its image table, which stay locked during one undo. */
export interface Definition {
  readonly table: Table;
  readonly images: Table;
  readonly triggers: readonly Trigger[];
  readonly foreignKeys: readonly ForeignKey[];
}

const NO_SUCH_TABLE = 1146;

/** Returns the error for an undo that cannot proceed until the data or the schema is changed. */
export function blocked(subject: string, problem: string, cause?: unknown): TransactionsError {
  return new TransactionsError(
    "unsuitable",
    `cannot undo ${subject}: ${problem}. The undo has changed nothing and will be retried. To ` +
      'keep the branch\'s writes instead, commit it with "quorate-transactions force"',
    { cause },
  );
}

/** Reads the table's definition, and locks it against changes until the transaction ends. */
export async function lockDefinition(
  db: Db,
  catalog: Pick<Catalog, "triggers" | "foreignKeys">,
  name: string,
  write: Write,
): Promise<Definition> {
  const subject = `the writes to ${printed(name)}`;
  await selectIfExists(db, `select 1 from ${quoted(name)} where false for update`);
  const table = await describeTable(db, name);
  if (!table) throw blocked(subject, "the table was dropped or renamed; restore its name");
  if (table.engine !== "InnoDB") {
    throw blocked(subject, `its engine is now ${table.engine}; convert it to InnoDB`);
  }
  const images = await findImages(db, table.name, write);
  if (!images) {
    const problem = `their saved rows are missing from ${printed(imageTableOf(table.name))}`;
    throw blocked(subject, `${problem}; restore that table from a backup`);
  }
  if (images.name.startsWith(detachedPrefixOf(table.name))) {
    const attached = images.name.replace(detachedPrefixOf(table.name), archivePrefixOf(table.name));
    throw blocked(
      subject,
      "the table was replaced or lost its triggers; if it holds the branch's rows and no one " +
        `else has written them, rename the table ${printed(images.name)} to ${printed(attached)}`,
    );
  }
  const triggers = await catalog.triggers(db, table.name);
  if (!hasAnyTrigger(table, triggers)) {
    throw blocked(
      subject,
      "the table was replaced or lost its triggers, or this user cannot see them; give the " +
        `original table its name back, or call guard(${printed(name)}) and see the next report`,
    );
  }
  const foreignKeys = await catalog.foreignKeys(db, table.name);
  return { table, images, triggers, foreignKeys };
}

/** A branch's metadata locks ensure that all its writes to a table are in the same image table. */
async function findImages(db: Db, table: string, { number }: Write): Promise<Table | undefined> {
  const holdsWrite = (name: string): Promise<boolean> =>
    selectIfExists(
      db,
      `select 1 from ${quoted(name)} where quorate_number = ${number} limit 1 lock in share mode`,
    );
  if (await holdsWrite(imageTableOf(table))) return describeTable(db, imageTableOf(table));
  for (const archive of await tablesStartingWith(db, archivePrefixOf(table))) {
    if (await holdsWrite(archive)) return describeTable(db, archive);
  }
  return undefined;
}

/** Returns whether the query's table exists and the query has a result. */
async function selectIfExists(db: Db, sql: string): Promise<boolean> {
  try {
    return (await rowsOf(db, sql)).length > 0;
  } catch (error) {
    if (errorNumberOf(error) === NO_SUCH_TABLE) return false;
    throw error;
  }
}
