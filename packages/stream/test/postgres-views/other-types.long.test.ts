import { startPostgres } from "@quorate/servers";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { postgresViews } from "../../src/postgres.ts";
import { missing } from "../connectors/postgres/server.ts";

const DIFFERENCES = `WITH expected AS (
    SELECT owner, jsonb_agg(jsonb_build_object('at', at, 'local', local, 'doc', doc, 'email', email,
      'tags', tags::text, 'host', host::text, 'flag', flag::text, 'code', code::text) ORDER BY id DESC) FROM items GROUP BY owner),
  actual AS (SELECT owner, list::jsonb FROM lists),
  items AS (SELECT ROW(id, email, tags, bytes, span)::text FROM items),
  copies AS (SELECT copies::text FROM copies)
  SELECT d::text FROM ((TABLE expected EXCEPT TABLE actual) UNION ALL (TABLE actual EXCEPT TABLE expected)) d
  UNION ALL (TABLE items EXCEPT TABLE copies) UNION ALL (TABLE copies EXCEPT TABLE items)`;

describe.skipIf(missing)(`views of other types${missing}`, () => {
  it("opaque columns are copied, and collected times and JSON equal jsonb_agg", async () => {
    const server = await startPostgres({ wal_level: "logical", timezone: "UTC" });
    const pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
    pool.on("error", () => {});
    onTestFinished(() => pool.end().then(() => server.stop()));
    await pool.query(`CREATE EXTENSION citext;
      CREATE TABLE copies (id int PRIMARY KEY, email citext, tags text[], bytes bytea, span interval);
      CREATE TABLE items (LIKE copies, owner int, at timestamptz, local timestamp, doc json,
        host inet DEFAULT '10.0.0.1', flag bool DEFAULT true, code char(3) DEFAULT 'a');
      ALTER TABLE items REPLICA IDENTITY FULL;
      CREATE TABLE lists (owner int UNIQUE NULLS NOT DISTINCT, list json);
      INSERT INTO items VALUES (1, 'Ann', '{"a,b",NULL,"\\""}', '\\x00ff', '-1 day +2 s', 1,
        '0044-03-15 09:30:00.5 BC', '20230-01-31', '{"n": 9007199254740993.10, "s": "\\n"}')`);
    const views = postgresViews(pool, { name: "types", restart: { delayMs: () => undefined } });
    const items = views.table("items", {
      id: "int",
      email: "opaque?",
      tags: "opaque?",
      bytes: "opaque?",
      span: "opaque?",
      owner: "int?",
      at: "timestamp?",
      local: "timestamp?",
      doc: "text?",
      host: "opaque?",
      flag: "opaque?",
      code: "opaque?",
    });
    const copies = items.select(({ id, email, tags, bytes, span }) => ({
      id,
      email,
      tags,
      bytes,
      span,
    }));
    const lists = items.groupBy(["owner"], (group) => ({
      list: group.collect(
        {
          at: "timestamp",
          local: "timestamp",
          doc: "jsonb",
          email: "text",
          tags: "text",
          host: "text",
          flag: "text",
          code: "text",
        },
        { orderBy: ["id desc"] },
      ),
    }));
    views.keep("copies", copies, { key: ["id"] });
    views.keep("lists", lists, { key: ["owner"] });
    const run = views.run();
    try {
      for (const statement of [
        "SELECT",
        "INSERT INTO items (id, owner, at, tags) VALUES (2, 1, 'infinity', '{{a},{b}}')",
        "UPDATE items SET email = 'ANN', span = '24 hours'",
        "UPDATE items SET host = CASE id WHEN 1 THEN inet '::1' ELSE '10.0.0.0/8' END",
        "DELETE FROM items WHERE id = 1",
      ]) {
        await pool.query(statement);
        await run.caughtUp();
        expect((await pool.query(DIFFERENCES)).rows).toEqual([]);
      }
    } finally {
      await run.stop();
    }
  });
});
