// Writes stored/, postgres.sql and mariadb.sql in the current directory: interrupted transactions
// and sagas with values that JSON cannot represent.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { startMariadb, startPostgres } from "@quorate/servers";
import * as quorate from "@quorate/transactions";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { writeTransactions } from "../../b963372/interrupted-work.mjs";
import { insertOrder } from "../../b963372/sql-work.mjs";
import { clock, crashPoint, openKv, WRITTEN_AT } from "../../b963372/writing.mjs";

const TYPED = {
  cents: 2n ** 64n,
  due: new Date(WRITTEN_AT),
  lines: new Map([["Käse", new Set([-0.5, NaN])]]),
  bytes: [Buffer.from([0, 255]), Uint8Array.of(1), Uint8Array.of(2).buffer],
  odd: [undefined, -0, "a\0\ud800", { "\0": 1 }],
};

/** `retrying` has failed once in mail and crashed in the retry. `abandoned` was ended in charge. */
async function writeSagas(decisions) {
  const transactions = quorate.createTransactions({ name: "billing", decisions, participants: {}, onFailure() {} }, { clock });
  const charging = crashPoint();
  const mailing = crashPoint();
  let mails = 0;
  const invoice = transactions.saga("invoice", (steps) =>
    steps
      .step("draft", { run: async ({ input }) => input })
      .pivot("charge", { run: async ({ key }) => (key === "abandoned/charge" ? charging.hang() : 7n) })
      .step("mail", { run: async () => (mails++ === 0 ? assert.fail("mailbox full") : mailing.hang()) }),
  );
  void invoice.run("retrying", TYPED);
  void invoice.run("abandoned", TYPED);
  await Promise.all([charging.reached, mailing.reached]);
  await transactions.resolveSaga({ saga: "invoice", id: "abandoned" }, "abandon");
}

/** Records a pruning pass. Each transaction then reads `price`, which takes a shared lock. */
async function writeKv() {
  const { kv, stop } = await openKv("stored/store");
  const decisions = quorate.kvDecisions(kv, clock);
  const marked = crashPoint();
  const decide = (keys, decision) => decisions.decide(keys, decision).finally(() => void marked.hang());
  const options = { name: "pruner", decisions: { ...decisions, decide }, participants: {}, keepMs: 86_400_000 };
  const pruner = quorate.createTransactions(options, { clock });
  await pruner.start();
  await marked.reached;
  await pruner.stop();

  await kv.put("price", "3");
  await writeTransactions(decisions, { stock: quorate.kv(kv, clock) }, async (t, id) => {
    await t.stock.put(`order/${id}`, await t.stock.get("price"));
  });
  await writeSagas(decisions);
  await stop();
}

/** Each transaction has a prepared branch, an action, and an insert, update and delete with undo records. */
async function writeSql(pool, decisions, direct, undo, column) {
  await pool.query("create table orders (id varchar(30) primary key)");
  await pool.query(`create table items (id varchar(30) primary key, data ${column.type})`);
  for (const id of ["done", "decided", "aborted", "undecided"]) {
    await pool.query(`insert into items values ('${id}/updated', ${column.value}), ('${id}/deleted', ${column.value})`);
  }
  await undo.guard("items");
  const hold = { try: async () => {}, confirm: async () => {}, cancel: async () => {} };
  await writeTransactions(decisions, { "main-db": direct(pool, { hold }), undo }, async (t, id) => {
    if (id === "undecided") {
      // The earlier undo records keep the old layout. MariaDB moves them to a quorate_old_ table.
      await pool.query("alter table items add note int");
      await undo.guard("items");
    }
    await t["main-db"].query(insertOrder(id));
    await t["main-db"].try("hold", { id, ...TYPED });
    await t.undo.query(`insert into items (id) values ('${id}/inserted')`);
    await t.undo.query(`update items set data = null where id = '${id}/updated'`);
    await t.undo.query(`delete from items where id = '${id}/deleted'`);
  });
  await writeSagas(decisions);
}

const orderOf = (branch) => insertOrder(/shop\/(\w+)/.exec(branch)[1]);
const PREPARED_NOTE = "-- A dump omits prepared transactions. These have the IDs that the release gave them.\n";

async function writePostgres({ port }) {
  const pool = new pg.Pool({ host: "127.0.0.1", port, user: "postgres" }).on("error", () => {});
  // Only a text image retains the bounds of an array.
  const column = { type: "int[]", value: "'[0:1]={1,2}'" };
  await writeSql(pool, quorate.postgresDecisions(pool), quorate.postgres, quorate.postgresUndo(pool), column);
  const outbox = quorate.postgresOutbox(pool, { deliver: async () => {} });
  await outbox.start();
  await outbox.stop();
  await outbox.put(pool, "billed", TYPED);
  await outbox.put(pool, "paid", 7n);
  await pool.query("update quorate_decisions set decided_at = $1", [WRITTEN_AT]);
  await pool.query("update quorate_actions set tried_at = $1", [WRITTEN_AT]);

  const args = ["-h", "127.0.0.1", "-p", String(port), "-U", "postgres", "--inserts", "--no-owner"];
  const sql = execFileSync("pg_dump", args, { encoding: "utf8" })
    .replaceAll(/^--\n(-- .*\n)+--\n|^\\(un)?restrict .*\n|^-- Dumped .*\n/gm, "")
    .replaceAll(/^\n+(?=SET|SELECT|CREATE|ALTER|INSERT|GRANT)/gm, "");
  const { rows } = await pool.query("select gid from pg_prepared_xacts order by gid");
  const prepared = rows.map(({ gid }) => `BEGIN; ${orderOf(gid)}; PREPARE TRANSACTION '${gid}';\n`);
  await writeFile("postgres.sql", `${sql.trim()}\nSET search_path = public;\n${PREPARED_NOTE}${prepared.join("")}`);
}

async function writeMariadb({ port }) {
  const pool = mysql2.createPool({ host: "127.0.0.1", port, user: "root", database: "test" });
  pool.pool.on("connection", (connection) => connection.query(`set timestamp = ${Date.parse(WRITTEN_AT) / 1_000}`));
  const column = { type: "varbinary(2)", value: "x'00ff'" };
  await writeSql(pool, quorate.mysqlDecisions(pool), quorate.mysql, quorate.mysqlUndo(pool), column);

  const args = ["--no-defaults", "-h", "127.0.0.1", "-P", String(port), "-u", "root"];
  const options = ["--routines", "--hex-blob", "--skip-comments", "--skip-lock-tables", "--skip-add-locks", "--skip-extended-insert"];
  const sql = execFileSync("mariadb-dump", [...args, ...options, "test"], { encoding: "utf8" });
  const [rows] = await pool.query("xa recover");
  const prepared = rows.map(({ data, bqual_length, formatID }) => {
    assert.deepEqual([bqual_length, formatID], [0, 1]);
    return `XA START '${data}'; ${orderOf(data)}; XA END '${data}'; XA PREPARE '${data}';\nconnect\n`;
  });
  await writeFile("mariadb.sql", sql + PREPARED_NOTE + prepared.join(""));
}

async function withServer(server, write) {
  try {
    await write(server);
  } finally {
    await server.stop();
  }
}

await writeKv();
await withServer(await startPostgres({ max_prepared_transactions: 10 }), writePostgres);
await withServer(await startMariadb({ "plugin-load-add": "metadata_lock_info", "character-set-server": "utf8mb4" }), writeMariadb);
process.exit();
