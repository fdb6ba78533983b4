import { readFile } from "node:fs/promises";
import { createPostgresStore } from "@quorate/distributed-lock/postgres";
import { noPostgres, type StartedServer, startPostgres } from "@quorate/servers";
import { dropPostgresSlot, postgresSink } from "@quorate/stream/postgres";
import {
  createTransactions,
  postgres,
  postgresDecisions,
  postgresOutbox,
  postgresUndo,
} from "@quorate/transactions";
import pg from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { run } from "../../src/command.ts";
import { expectLocksToHold } from "./held-locks.ts";
import { ORDERS, resumePipeline } from "./interrupted-pipeline.ts";
import { expectSagasToResume } from "./interrupted-work.ts";
import { type Recording, releases, storedData } from "./releases.ts";
import { expectSqlRecovery, hold } from "./sql-work.ts";
import { expectTypedSagasToResume, expectTypedSqlRecovery, TYPED } from "./typed-work.ts";

let server: StartedServer;
const pools: pg.Pool[] = [];

/** Creates the database `<name>_<release>` from `<name>.sql`. */
async function load({ folder, release }: Recording, name: string): Promise<pg.Pool> {
  const database = `${name}_${release}`;
  const url = `postgres://postgres@127.0.0.1:${server.port}`;
  const args = ["-X", "-v", "ON_ERROR_STOP=1", "-c", `create database "${database}"`];
  args.push("-c", `\\connect ${database}`, "-f", `${name}.sql`, url);
  const loaded = await run("psql", args, { cwd: folder, timeoutMs: 60_000 });
  if (loaded.exitCode !== 0) throw new Error(loaded.report);
  const pool = new pg.Pool({ connectionString: `${url}/${database}` });
  // An ended pool may still be closing connections when the server is killed.
  pool.on("error", () => {});
  pools.push(pool);
  return pool;
}

beforeAll(async () => {
  if (noPostgres) return;
  server = await startPostgres({ max_prepared_transactions: 10, wal_level: "logical" });
});

beforeEach(({ skip }) => skip(noPostgres !== undefined, noPostgres));

afterAll(async () => {
  await Promise.all(pools.map((pool) => pool.end()));
  await server?.stop();
});

describe.each(releases("postgres"))("PostgreSQL databases written by $release", (recording) => {
  let transactions: pg.Pool;

  beforeAll(async () => {
    if (!noPostgres) transactions = await load(recording, "transactions");
  });

  it("a role that cannot upgrade the undo schema is told the command", async () => {
    await transactions.query(`create role app login;
      grant all on all tables in schema public to app`);
    const limited = new pg.Pool({
      host: "127.0.0.1",
      port: server.port,
      user: "app",
      database: `transactions_${recording.release}`,
    });
    onTestFinished(() => limited.end());
    await expect(postgresUndo(limited).check()).rejects.toThrow("quorate-transactions schema");
  });

  it("the upgrade keeps rows locked, also if a restore has changed their table's OID", async () => {
    await transactions.query("update quorate_locks set key = '1' || key");
    await postgresUndo(transactions).check();
    const write = transactions.query("delete from items where id = 'aborted/updated'");
    await expect(write).rejects.toMatchObject({ code: "55P03" });
  });

  it("prepared transactions, actions and undo records follow their decision", async () => {
    await expectSqlRecovery({
      decisions: postgresDecisions(transactions),
      participants: { direct: postgres(transactions, { hold }), undo: postgresUndo(transactions) },
      query: async (sql) => (await transactions.query(sql)).rows,
      lockedCode: "55P03",
    });
  });

  it("sagas resume at the step that was interrupted", async () => {
    await expectSagasToResume(postgresDecisions(transactions));
  });

  it("the outbox delivers its pending messages in order, before new ones", async () => {
    const pool = await load(recording, "outbox");
    const delivered = [];
    const outbox = postgresOutbox(pool, { deliver: async (message) => delivered.push(message) });
    await outbox.start();
    onTestFinished(() => outbox.stop());
    const client = await pool.connect();
    await client.query("begin");
    await outbox.put(client, "ordered", { item: 3 });
    await client.query("commit").finally(() => client.release());
    await vi.waitFor(() => expect(delivered).toHaveLength(4), { timeout: 30_000 });
    expect(delivered).toMatchObject([
      { id: "2", topic: "ordered", body: { item: 2, dish: "Käse" } },
      { id: "3", topic: "paid", body: [1, null] },
      { id: "4", topic: "note", body: "it's late" },
      { id: "5", topic: "ordered", body: { item: 3 } },
    ]);
  });

  it("locks are still held, and fencing tokens keep growing", async () => {
    const store = createPostgresStore(await load(recording, "locks"));
    onTestFinished(() => store.close());
    await expectLocksToHold(store, await storedData(recording));

    // The upgraded schema also stores records.
    const { id } = await store.openSession(60_000);
    const place = { queue: "nightly", sessionId: id, id, role: "exclusive" } as const;
    const joined = await store.join({
      ...place,
      metadata: "",
      blockers: { roles: "any", limit: 0 },
    });
    if (joined === "refused") throw new Error("the join was refused");
    expect(await store.writeRecord?.(place, joined.token, "done")).toBe("written");
    expect(await store.readRecord?.("nightly")).toBe("done");
  });

  it("the stream sink commits its backlog, and writes each record once", async () => {
    const pool = await load(recording, "sink");
    const orders = async () => (await pool.query("select * from orders order by id")).rows;
    expect(await orders()).toEqual(ORDERS.slice(0, 3));
    const insert = "insert into orders select * from json_populate_recordset(null::orders, $1)";
    const write = (client, rows) => client.query(insert, [JSON.stringify(rows)]);
    await resumePipeline(await storedData(recording), () => ({
      postgres: postgresSink(pool, { write }),
    }));
    expect(await orders()).toEqual(ORDERS);
  });
});

describe.each(releases("typed-work"))("typed values in PostgreSQL from $release", (recording) => {
  let pool: pg.Pool;

  beforeAll(async () => {
    if (!noPostgres) pool = await load(recording, "postgres");
  });

  it("recovery restores the exact rows and the exact inputs of actions", async () => {
    await expectTypedSqlRecovery({
      decisions: postgresDecisions(pool),
      direct: (actions) => postgres(pool, actions),
      undo: postgresUndo(pool),
      query: async (sql) => (await pool.query(sql)).rows,
      lockedCode: "55P03",
      data: { sql: "data::text", restored: "[0:1]={1,2}" },
    });
  });

  it("sagas resume with their recorded steps and exact values", async () => {
    await expectTypedSagasToResume(postgresDecisions(pool));
  });

  it("the outbox delivers the exact bodies", async () => {
    const bodies: unknown[] = [];
    const outbox = postgresOutbox(pool, { deliver: async ({ body }) => bodies.push(body) });
    await outbox.start();
    onTestFinished(() => outbox.stop());
    await vi.waitFor(() => expect(bodies).toHaveLength(2), { timeout: 30_000 });
    expect(bodies).toStrictEqual([TYPED, 7n]);
  });
});

describe.each(releases("keys-and-codes"))("an outbox and a saga from $release", (recording) => {
  it("keep their idempotency keys and their error's code", async () => {
    const folder = await storedData(recording);
    const pool = await load({ ...recording, folder }, "work");
    const messages = JSON.parse(await readFile(`${folder}/messages.json`, "utf8"));
    expect(await postgresOutbox(pool, { deliver: async () => {} }).pending()).toEqual(messages);
    const decisions = postgresDecisions(pool);
    await using tx = createTransactions({ name: "shop", decisions, participants: {} });
    const order = tx.saga("order", (steps) => steps.step("reserve", { run: async () => {} }));
    expect((await order.run("o1")).code).toBe("sold-out");
  });
});

describe.each(releases("postgres-checkpoints"))("stream checkpoints from $release", (recording) => {
  it("restore the state, the position and the sink's last transaction", async () => {
    const pool = await load({ ...recording, folder: await storedData(recording) }, "checkpoints");
    const { countWords } = await import(`${recording.folder}/program.mjs`);
    const committed: string[] = [];
    await countWords(pool, 8, (lines) => void committed.push(...lines));
    expect(committed).toEqual(["c 1", "b 3", "a 2", "c 2", "b 4"]);
  });
});

describe.each(releases("postgres-position"))("a slot position from $release", (recording) => {
  it("resumes inside its transaction, and remembers the partitions and columns", async () => {
    const folder = await storedData(recording);
    const pool = await load({ ...recording, folder }, "position");
    const { INSERT, readUntil } = await import(`${recording.folder}/program.mjs`);
    const { position, lastId } = JSON.parse(await readFile(`${folder}/read.json`, "utf8"));
    await pool.query("select pg_create_logical_replication_slot('s', 'pgoutput')");
    onTestFinished(async () => void (await dropPostgresSlot(pool, "s")));
    await pool.query(`${INSERT}; drop table old`);
    const hasColumnNumbers = recording.release !== "b7963552";
    if (hasColumnNumbers) await pool.query("alter table t drop replaced, add replaced text");
    // A dump has no slot, so the IDs, LSNs and times become those of this server.
    const { rows } = await pool.query(`select system_identifier, prrelid, prpubid, r.oid, data
      from pg_control_system(), pg_publication_rel r, pg_logical_slot_peek_binary_changes(
        's', null, null, 'proto_version', '1', 'publication_names', 's')
      where get_byte(data, 0) = ascii('B')`);
    const [{ system_identifier: system, prrelid, prpubid, oid, data: begin }] = rows;
    position.history = position.history.replace(/\d+/, system);
    position.tables[0].oid = position.storage[0].oid = prrelid;
    position.tables[0].membership = `${prpubid}/${oid}`;
    position.lsn = position.last.lsn = `0/${begin.toString("hex", 5, 9)}`;
    position.last.timeUs = Number(begin.readBigUInt64BE(9));
    const [label] = (await pool.query("select oid, enumtypid from pg_enum")).rows;
    if (label) {
      const { labels } = position.storage[0];
      position.tables[0].types.kept = label.enumtypid;
      labels.kept = { [label.oid]: Object.values(labels.kept)[0] };
      await pool.query("alter type state rename value 'open' to 'unpaid'");
    }

    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const ids: number[] = [];
    await readUntil(pool, position, ({ records, hasMore }) => {
      ids.push(...records.filter(({ op }) => op === "insert").map(({ row }) => row.id));
      return !hasMore;
    });
    expect(ids).toEqual(Array.from({ length: 10_000 - lastId }, (_, at) => lastId + 1 + at));
    const warnings = JSON.stringify(warn.mock.calls);
    expect(warnings).toContain("old was detached or dropped");
    expect(warnings.includes("label 'open'")).toBe(label !== undefined);
    const changedColumns = warnings.match(/\w+(?= was renamed, dropped or replaced)/g);
    expect(changedColumns).toEqual(hasColumnNumbers ? ["replaced"] : null);
  });
});

describe.each(releases("postgres-views"))("the status of views from $release", (recording) => {
  it("keeps the output for its owner, which continues to write it", async () => {
    const pool = await load(recording, "views");
    const { keepTotal } = await import(`${recording.folder}/program.mjs`);
    await expect(keepTotal(pool, "other")).rejects.toThrow('the views "totals"');
    await pool.query("insert into t values (4)");
    await keepTotal(pool, "totals");
    expect((await pool.query("table total")).rows).toEqual([{ v: 7 }]);
  });
});
