// One database and one dump for each of: transactions, the outbox, locks and the stream sink.
import { execFileSync } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { createPostgresStore } from "@quorate/distributed-lock/postgres";
import { startPostgres } from "@quorate/servers";
import { postgresSink } from "@quorate/stream/postgres";
import { postgres, postgresDecisions, postgresOutbox, postgresUndo } from "@quorate/transactions";
import pg from "pg";
import { writeLocks } from "../held-locks.mjs";
import { writePipeline } from "../interrupted-pipeline.mjs";
import { insertOrder, writeSqlWork } from "../sql-work.mjs";
import { crashPoint, WRITTEN_AT } from "../writing.mjs";

const server = await startPostgres({ max_prepared_transactions: 10 });
const connect = (database) =>
  new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres", database }).on("error", () => {});

/** `write` fills a new database, and may return SQL to append to its dump. */
async function dump(database, write) {
  await connect("postgres").query(`create database ${database}`);
  const appendix = (await write(connect(database))) ?? "";
  const args = ["-h", "127.0.0.1", "-p", String(server.port), "-U", "postgres", "--inserts", "--no-owner", database];
  const sql = execFileSync("pg_dump", args, { encoding: "utf8" })
    .replaceAll(/^--\n(-- .*\n)+--\n|^\\(un)?restrict .*\n|^-- Dumped .*\n/gm, "")
    .replaceAll(/^\n+(?=SET|SELECT|CREATE|ALTER|INSERT|GRANT)/gm, "");
  await writeFile(`${database}.sql`, `${sql.trim()}\n${appendix}`);
}

async function writeTransactions(pool) {
  await writeSqlWork(pool, postgresDecisions(pool), postgres, postgresUndo(pool));
  await pool.query("update quorate_decisions set decided_at = $1", [WRITTEN_AT]);
  await pool.query("update quorate_actions set tried_at = $1", [WRITTEN_AT]);
  const { rows: [{ oid }] } = await pool.query("select 'items'::regclass::oid as oid");
  const { rows: prepared } = await pool.query("select gid from pg_prepared_xacts order by gid");
  return [
    "-- Row locks contain the OID of their table, which a dump does not preserve.",
    `UPDATE public.quorate_locks SET key = regexp_replace(key, '^${oid} ', 'public.items'::regclass::oid || ' ');`,
    "-- A dump omits prepared transactions. These have the names that the release gave them.",
    "SET search_path = public;",
    ...prepared.map(({ gid }) => `BEGIN; ${insertOrder(/shop\/(\w+)/.exec(gid)[1])}; PREPARE TRANSACTION '${gid}';`),
    "",
  ].join("\n");
}

/** Message 1 was delivered; 2 to 4 were not. */
async function writeOutbox(pool) {
  const { reached, hang } = crashPoint();
  const deliver = async ({ id }) => {
    if (id !== "1") throw new Error("the queue is down");
  };
  const outbox = postgresOutbox(pool, { deliver, onFailure: () => void hang() });
  await outbox.start();
  await outbox.put(pool, "ordered", { item: 1 });
  await outbox.put(pool, "ordered", { item: 2, dish: "Käse" });
  await outbox.put(pool, "paid", [1, null]);
  await outbox.put(pool, "note", "it's late");
  await reached;
  await outbox.stop();
}

async function writeSink(pool) {
  await pool.query("create table orders (id int, dish text)");
  const write = (client, rows) =>
    client.query("insert into orders select * from json_populate_recordset(null::orders, $1)", [JSON.stringify(rows)]);
  // With so low a limit, prepared records are in the backlog table.
  await writePipeline(() => ({ postgres: postgresSink(pool, { write, maxRecords: 2 }) }));
}

try {
  await mkdir("stored");
  await dump("transactions", writeTransactions);
  await dump("outbox", writeOutbox);
  await dump("locks", async (pool) => writeFile("stored/locks.json", await writeLocks(createPostgresStore(pool))));
  await dump("sink", writeSink);
} finally {
  await server.stop();
}
process.exit();
