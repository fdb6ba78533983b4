import { StreamError } from "../../../base/stream-error.ts";
import type { PublishedTable } from "./publication.ts";
import { type RowParser, rowParser, type ValueParser } from "./row-parser.ts";
import { LOCK_NOT_AVAILABLE, quoteName, type Session, sqlStateOf } from "./session.ts";
import { dropSlot } from "./slot.ts";
import { setupError, type Table } from "./tables.ts";

const CONFIGURATION_LIMIT_EXCEEDED = "53400";
/** Each attempt outlasts one transaction that locks a table. */
const MAX_LOCK_ATTEMPTS = 1_000;

/**
 * Creates the slot, which waits for the open write transactions. The session is left in a
 * transaction that sees exactly the commits before the returned LSN.
 */
export async function beginSnapshot(
  replication: Session,
  slot: string,
  isTemporary: boolean,
  tables: readonly Table[],
): Promise<{ readonly lsn: string; readonly timeMs: number }> {
  const lsn = await createSlotAndLock(replication, slot, isTemporary, tables);
  // A table can be rewritten between the snapshot and the lock. The query detects that, because
  // `pg_class` shows the file as of the snapshot, and `pg_relation_filenode` the current one.
  const [{ rewritten, timeMs }] = await replication.select<
    [{ rewritten: string | null; timeMs: number }]
  >(`
    SELECT min(relname) AS rewritten, floor(extract(epoch FROM now()) * 1000) AS "timeMs"
    FROM unnest(ARRAY[${tables.map(({ oid }) => oid).join()}]::oid[]) root,
      LATERAL (SELECT root AS relid UNION SELECT relid FROM pg_partition_tree(root)) parts
      JOIN pg_class c ON c.oid = relid
    WHERE relfilenode <> pg_relation_filenode(c.oid)`);
  if (rewritten)
    throw new StreamError("unavailable", `${rewritten} was rewritten while the snapshot started`);
  return { lsn, timeMs };
}

/**
 * A table that is rewritten after the snapshot was taken appears empty in it, so all are locked.
 * Waiting for one while holding another could deadlock with a migration. The next attempt waits
 * instead, without any lock, because creating a slot waits for that migration's transaction.
 */
async function createSlotAndLock(
  replication: Session,
  slot: string,
  isTemporary: boolean,
  tables: readonly Table[],
): Promise<string> {
  const kind = isTemporary ? "TEMPORARY LOGICAL" : "LOGICAL";
  const create = `CREATE_REPLICATION_SLOT ${quoteName(slot)} ${kind} pgoutput (SNAPSHOT 'use')`;
  for (let attempts = 1; ; attempts++) {
    await replication.command("BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY");
    try {
      const created = await replication.command<"consistent_point">(create);
      await replication.command(`LOCK ${tables.map(fromItem).join()} IN ACCESS SHARE MODE NOWAIT`);
      return created.consistent_point;
    } catch (error) {
      if (sqlStateOf(error) === CONFIGURATION_LIMIT_EXCEEDED) {
        const problem = "found no free replication slot. Drop one, or raise max_replication_slots";
        throw setupError(replication, problem);
      }
      if (sqlStateOf(error) !== LOCK_NOT_AVAILABLE || attempts === MAX_LOCK_ATTEMPTS) throw error;
    }
    await replication.command("ROLLBACK");
    await dropSlot(replication, slot);
  }
}

/** SQL for the published rows of a table. It ends in a condition, which `AND` can extend. */
export function selectRows(
  published: PublishedTable,
  declared?: ReadonlyMap<string, ValueParser>,
): string {
  const columns = Object.keys(published.types)
    .filter((name) => declared?.has(name) ?? true)
    .map(quoteName)
    .join();
  return `SELECT ${columns} FROM ${fromItem(published)} WHERE (${published.filter ?? "true"})`;
}

/** Yields the rows of a query as they arrive. */
export async function* readRows(
  replication: Session,
  query: string,
  table: string,
  parserOf: (oid: number) => ValueParser,
  declared?: ReadonlyMap<string, ValueParser>,
): AsyncGenerator<readonly Record<string, unknown>[]> {
  const rows: Record<string, unknown>[] = [];
  let parse: RowParser;
  const arrivals = replication.stream(query, {
    onFields(fields) {
      const parsers = fields.map(({ name, dataTypeID }) => ({
        name,
        parse: declared?.get(name) ?? parserOf(dataTypeID),
      }));
      parse = rowParser(table, parsers);
    },
    onRow: (tuple) => void rows.push(parse(tuple)),
  });
  for await (const _ of arrivals) yield rows.splice(0);
}

/** Includes partitions, but not the children of plain inheritance, which are not published. */
function fromItem({ sqlName, isPartitioned }: Table): string {
  return isPartitioned ? sqlName : `ONLY ${sqlName}`;
}
