import { type StartedServer, startPostgres, startStandbyOf } from "@quorate/servers";
import pg from "pg";
import { describe, expect, it, onTestFinished, type TestContext } from "vitest";
import { postgresChanges } from "../../../src/postgres.ts";
import { missing } from "./server.ts";
import { TestReader } from "./test-reader.ts";

const WAIT = { timeout: 60_000, interval: 20 };
const SETTINGS = { wal_level: "logical", fsync: "off", autovacuum: "off" };

function connect<Server extends StartedServer>(server: Server) {
  onTestFinished(() => server.stop());
  const pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
  pool.on("error", () => {});
  onTestFinished(() => pool.end());
  return {
    ...server,
    sql: async (text: string) => (await pool.query(text)).rows,
    open(position?: unknown, options: { failover?: boolean } = {}, hasDurableCheckpoints = true) {
      const source = postgresChanges(pool, { slot: "s", tables: ["t"], pollMs: 10, ...options });
      const reader = new TestReader(source, position, { hasDurableCheckpoints });
      onTestFinished(async () => void (await reader.close()));
      return reader;
    },
  };
}
type Node = ReturnType<typeof connect<StartedServer>>;

const ids = async (reader: TestReader) => (await reader.all()).map(({ row }) => row?.["id"]);

async function startPrimary(skip: TestContext["skip"]): Promise<Node> {
  const primary = connect(await startPostgres(SETTINGS));
  const [{ server_version_num: version }] = await primary.sql("SHOW server_version_num");
  if (version < 170_000) {
    await expect(primary.open(undefined, { failover: true }).all()).rejects.toThrow("17 or later");
    skip("not applicable before PostgreSQL 17");
  }
  await primary.sql("CREATE TABLE t (id int PRIMARY KEY); ALTER TABLE t REPLICA IDENTITY FULL");
  return primary;
}

/** The standby's copy of the slot is temporary until the reader has passed the standby's start. */
async function addStandby(primary: Node, reader: TestReader) {
  const settings = {
    ...SETTINGS,
    primary_slot_name: "standby",
    hot_standby_feedback: "on",
    sync_replication_slots: "on",
  };
  const standby = connect(await startStandbyOf(primary.port, settings));
  const synced = async () => {
    await primary.sql("SELECT pg_log_standby_snapshot(), txid_current()");
    await reader.all();
    await reader.checkpoint();
    return standby.sql("SELECT FROM pg_replication_slots WHERE synced AND NOT temporary");
  };
  await expect.poll(synced, WAIT).toHaveLength(1);
  return standby;
}

describe.skipIf(missing !== "")(
  `postgresChanges with a standby${missing}`,
  { timeout: 180_000 },
  () => {
    it("delivers each change once across two promotions, from inside a transaction", async ({
      skip,
    }) => {
      let primary = await startPrimary(skip);
      let reader = primary.open();
      await reader.all();
      reader = primary.open(await reader.close(), { failover: true });
      for (const first of [0, 100_000]) {
        const standby = await addStandby(primary, reader);
        await primary.sql(`INSERT INTO t SELECT ${first} + generate_series(0, 19999)`);
        const before = (await reader.some()).map(({ row }) => row?.["id"]);
        expect(before.length).toBeLessThan(20_000);
        const position = await reader.close();
        await expect
          .poll(() => standby.sql(`SELECT FROM t WHERE id = ${first}`), WAIT)
          .toHaveLength(1);
        await primary.process.kill();
        await standby.promote();
        primary = standby;
        await primary.sql(`INSERT INTO t VALUES (${first + 20_000})`);
        reader = primary.open(position, { failover: true });
        expect([...before, ...(await ids(reader))]).toEqual(
          Array.from({ length: 20_001 }, (_, at) => first + at),
        );
        reader = primary.open(await reader.close());
        expect(await ids(reader)).toEqual([]);
      }
    });

    it("loses only a position whose changes the promotion lost", async ({ skip }) => {
      const primary = await startPrimary(skip);
      const reader = primary.open(undefined, { failover: true });
      const standby = await addStandby(primary, reader);
      const safe = reader.position;
      await primary.sql("INSERT INTO t VALUES (1)");
      await expect.poll(() => standby.sql("TABLE t"), WAIT).toHaveLength(1);
      await standby.disconnect();
      await primary.sql("INSERT INTO t VALUES (2)");
      expect(await ids(reader)).toEqual([1, 2]);
      await standby.promote();
      await standby.sql("CREATE TABLE filler AS SELECT generate_series(1, 10000)");
      await expect(standby.open(await reader.close()).all()).rejects.toMatchObject({
        code: "position-lost",
        message: expect.stringContaining("a failover lost"),
      });
      const resumed = standby.open(safe);
      expect(await ids(resumed)).toEqual([1]);
      await expect(primary.open(resumed.position).all()).rejects.toThrow("timeline 1 instead of");
    });

    it("waits for a standby that is down only with failover and a durable slot", async ({
      skip,
    }) => {
      const primary = await startPrimary(skip);
      await primary.sql("SELECT pg_create_physical_replication_slot('down', true)");
      await primary.sql("ALTER SYSTEM SET synchronized_standby_slots = down");
      await primary.sql("SELECT pg_reload_conf()");
      const readers = [primary.open(), primary.open(undefined, { failover: true }, false)];
      for (const reader of readers) await reader.all();
      await primary.sql("INSERT INTO t VALUES (1)");
      for (const reader of readers) expect(await ids(reader)).toEqual([1]);
      const stalled = primary.open(await readers[0]!.close(), { failover: true });
      await primary.sql("INSERT INTO t VALUES (2)");
      const reading = ids(stalled);
      const waiting =
        "SELECT FROM pg_stat_activity WHERE wait_event = 'WaitForStandbyConfirmation'";
      await expect.poll(() => primary.sql(waiting), WAIT).toHaveLength(1);
      const position = await stalled.close();
      expect(await reading).toEqual([]);
      expect(await ids(primary.open(position, { failover: false }))).toEqual([2]);
    });
  },
);
