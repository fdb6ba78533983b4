import { quoteText, type Session } from "../../changes/session.ts";
import type { ViewsSettings } from "../views-options.ts";

/**
 * Returns a value for each input and output that changes with every command that can change its rows
 * without a replication message. Some harmless commands change it too, such as `VACUUM FULL`. The
 * query takes no lock on the tables.
 */
export async function readSchemaVersions(
  sql: Session,
  { tables, outputs, publication }: ViewsSettings,
): Promise<ReadonlyMap<string, string>> {
  const watched = [
    ...[...tables].map(([name, columns]) => ({ name, columns: Object.keys(columns) })),
    ...outputs.map(({ table }) => ({ name: table })),
  ];
  const text = `
    SELECT name, md5(concat_ws('/', c.oid, c.relnamespace,
      ARRAY(WITH RECURSIVE tree (relid, version) AS (
          SELECT c.oid, '' UNION ALL SELECT inhrelid, i.xmin::text
          FROM tree JOIN pg_inherits i ON inhparent = relid)
        SELECT (relid, version, (SELECT relfilenode FROM pg_class WHERE oid = relid))
        FROM tree ORDER BY relid),
      ARRAY(SELECT (attnum, a.xmin, ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid IN
          (atttypid, (SELECT typbasetype FROM pg_type WHERE oid = atttypid)) ORDER BY oid))
        FROM pg_attribute a
        WHERE attrelid = c.oid AND attnum > 0 AND (columns IS NULL OR attname = ANY(columns))
        ORDER BY attnum),
      (SELECT (p.xmin,
          (SELECT oid FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = c.oid),
          (SELECT oid FROM pg_publication_namespace WHERE pnpubid = p.oid AND pnnspid = c.relnamespace))
        FROM pg_publication p WHERE pubname = ${quoteText(publication)}))) AS version
    FROM json_to_recordset(${quoteText(JSON.stringify(watched))}) watched (name text, columns name[])
      LEFT JOIN pg_class c ON c.oid = to_regclass(name)`;
  const { rows } = await sql.query<"name" | "version">({ name: "schema versions", text });
  return new Map(rows.map(({ name, version }) => [name, version]));
}
