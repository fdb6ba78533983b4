import { StreamError } from "../../../stream-error.ts";
import type { PostgresChange } from "./change.ts";
import type { PublishedTable } from "./publication.ts";
import { type RowParser, rowParser, type ValueParser } from "./row-parser.ts";
import { quoteName, type Session, sqlStateOf } from "./session.ts";
import { setupError, type Table } from "./tables.ts";

const CONFIGURATION_LIMIT_EXCEEDED = "53400";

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
  await replication.command("BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY");
  const kind = isTemporary ? "TEMPORARY LOGICAL" : "LOGICAL";
  const create = `CREATE_REPLICATION_SLOT ${quoteName(slot)} ${kind} pgoutput (SNAPSHOT 'use')`;
  const created = await replication.command<"consistent_point">(create).catch((error: unknown) => {
    if (sqlStateOf(error) !== CONFIGURATION_LIMIT_EXCEEDED) throw error;
    throw setupError(
      replication,
      "found no free replication slot. Drop one, or raise max_replication_slots",
    );
  });
  // A table that is rewritten after the snapshot was taken appears empty in it.
  await replication.command(`LOCK ${tables.map(fromItem).join()} IN ACCESS SHARE MODE`);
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
  return { lsn: created.consistent_point, timeMs };
}

/** Yields the published rows of a table as inserts. */
export async function* readTable(
  replication: Session,
  published: PublishedTable,
  timeMs: number,
  parserOf: (oid: number) => ValueParser,
  declared?: ReadonlyMap<string, ValueParser>,
): AsyncGenerator<readonly PostgresChange[]> {
  const { name: table, types, filter } = published;
  const columns = Object.keys(types)
    .filter((name) => declared?.has(name) ?? true)
    .map(quoteName)
    .join();
  const query = `SELECT ${columns} FROM ${fromItem(published)} WHERE ${filter ?? "true"}`;
  const changes: PostgresChange[] = [];
  let parse: RowParser;
  const arrivals = replication.stream(query, {
    onFields(fields) {
      const parsers = fields.map(({ name, dataTypeID }) => ({
        name,
        parse: declared?.get(name) ?? parserOf(dataTypeID),
      }));
      parse = rowParser(table, parsers);
    },
    onRow(tuple) {
      changes.push({ table, op: "insert", row: parse(tuple), timeMs, isSnapshot: true });
    },
  });
  for await (const _ of arrivals) yield changes.splice(0);
}

/** Includes partitions, but not the children of plain inheritance, which are not published. */
function fromItem({ sqlName, isPartitioned }: Table): string {
  return isPartitioned ? sqlName : `ONLY ${sqlName}`;
}
