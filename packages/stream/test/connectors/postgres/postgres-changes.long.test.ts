import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { rename, rm, writeFile } from "node:fs/promises";
import { type Clock, systemClock } from "@quorate/runtime";
import { renderMetrics } from "@quorate/runtime/metrics";
import { type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import type { SourceContext } from "../../../src/graph/connector.ts";
import {
  dropPostgresSlot,
  type PostgresChange,
  postgresChanges,
  type PostgresChangesOptions,
  postgresCheckpoints,
  postgresSink,
} from "../../../src/postgres.ts";
import {
  boundedDisorder,
  createPipeline,
  MemorySink,
  runPipeline,
  tumbling,
} from "../../../src/index.ts";
import { missing } from "./server.ts";
import { TestReader } from "./test-reader.ts";

const WAIT = { timeout: 30_000, interval: 10 };
const PARTITIONED = `DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, v text) PARTITION BY LIST (id);
  CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1); ALTER TABLE t REPLICA IDENTITY FULL`;

const insert = (from: number, to = from): string =>
  `INSERT INTO t SELECT n, repeat('x', 200) FROM generate_series(${from}, ${to}) n`;
const rowsOf = (changes: readonly PostgresChange[]) => changes.map(({ row }) => row);
const idsOf = (changes: readonly PostgresChange[]) => changes.map(({ row }) => row?.["id"]);
const failure = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });
const lost = (text: string) => failure("position-lost", text);

describe.skipIf(missing !== "")(`postgresChanges on a real server${missing}`, () => {
  let server: StartedServer;
  let pool: pg.Pool;
  let version: number;
  let directory: string;
  const readers: TestReader[] = [];
  const warnings: string[] = [];

  function poolWith(config: pg.PoolConfig = {}): pg.Pool {
    const place = { host: "127.0.0.1", port: server.port, user: "postgres", database: "postgres" };
    return new pg.Pool({ ...place, ...config }).on("error", () => {});
  }

  const select = async (text: string) => (await pool.query(text)).rows;
  const value = async (text: string) => Object.values((await select(text))[0] ?? {})[0];
  const eventually = (text: string) => expect.poll(() => value(text), WAIT).toBe(true);
  const released = () => eventually("SELECT count(*) = 0 FROM pg_replication_slots WHERE active");

  function open(
    position?: unknown,
    {
      from = pool,
      clock = systemClock,
      ...options
    }: Partial<PostgresChangesOptions> & { from?: pg.Pool; clock?: Clock } = {},
    context?: Partial<SourceContext>,
  ): TestReader {
    const source = postgresChanges(
      from,
      { slot: "s", tables: ["t"], pollMs: 20, ...options },
      { clock },
    );
    readers.push(new TestReader(source, position, context));
    return readers.at(-1)!;
  }

  /** Returns a reader that has finished its snapshot. */
  async function started(options?: Parameters<typeof open>[1]): Promise<TestReader> {
    const reader = open(undefined, options);
    await reader.all();
    return reader;
  }

  async function acknowledge(reader: TestReader): Promise<void> {
    await reader.checkpoint();
    const { lsn } = reader.position as { lsn: string };
    await eventually(`SELECT confirmed_flush_lsn = '${lsn}' FROM pg_replication_slots`);
  }

  async function restart(whileStopped?: () => unknown): Promise<void> {
    await pool.end();
    process.kill(server.process.pid!, "SIGINT");
    await expect.poll(() => existsSync(`${directory}/postmaster.pid`), WAIT).toBe(false);
    await server.process.kill();
    await whileStopped?.();
    await server.process.start();
    pool = poolWith();
  }

  /** Expects the start to fail, and runs the SQL in its message. */
  async function applyFix(expected: string, from = pool): Promise<void> {
    const error = await open(undefined, { from })
      .all()
      .catch((thrown: unknown) => thrown);
    expect(error).toMatchObject(failure("invalid-option", expected));
    expect(await select("SELECT FROM pg_replication_slots")).toEqual([]);
    await pool.query((error as Error).message.split("Run: ")[1]!);
  }

  beforeAll(async () => {
    server = await startPostgres({ fsync: "off", autovacuum: "off" });
    pool = poolWith();
    version = Number.parseInt(String(await value("SHOW server_version")), 10);
    directory = String(await value("SHOW data_directory"));
    await pool.query("ALTER SYSTEM SET wal_level = logical");
    await server.process.kill();
    await server.process.start();
    await pool.end();
    pool = poolWith();
  });
  afterAll(async () => {
    await pool.end();
    await server.stop();
  });
  beforeEach(async () => {
    warnings.length = 0;
    vi.spyOn(process, "emitWarning").mockImplementation((text) => void warnings.push(String(text)));
    await pool.query(`DROP PUBLICATION IF EXISTS s; DROP SCHEMA public CASCADE; CREATE SCHEMA public;
      GRANT USAGE ON SCHEMA public TO public; CREATE TABLE other (id int PRIMARY KEY);
      CREATE TABLE t (id int PRIMARY KEY, v text); ALTER TABLE t REPLICA IDENTITY FULL`);
  });
  afterEach(async () => {
    for (const reader of readers.splice(0)) await reader.close();
    await dropPostgresSlot(pool, "s");
    vi.restoreAllMocks();
  });

  describe("records", () => {
    it("emits existing rows and then each change, with a new key as a delete and an insert", async () => {
      await pool.query("INSERT INTO t VALUES (1, 'a')");
      const reader = open();
      expect(await reader.all()).toMatchObject([{ table: "t", op: "insert", isSnapshot: true }]);
      await pool.query(`BEGIN; ${insert(9)}; ROLLBACK`);
      await pool.query(
        "UPDATE t SET v = 'b'; UPDATE t SET id = 2; DELETE FROM t; TRUNCATE t, other",
      );
      expect(await reader.all()).toMatchObject([
        { op: "update", row: { id: 1, v: "b" }, before: { id: 1, v: "a" } },
        { op: "delete", row: { id: 1, v: "b" } },
        { op: "insert", row: { id: 2, v: "b" }, isSnapshot: false },
        { op: "delete", row: { id: 2, v: "b" } },
        { op: "truncate", table: "t" },
      ]);
    });

    it("gives the values of a SELECT with the pool's parsers and settings, including unchanged TOAST", async () => {
      const from = poolWith().on("connect", (client) => {
        client.setTypeParser(pg.types.builtins.INT8, BigInt);
        void client.query("SET TimeZone = 'Asia/Tokyo'");
      });
      await pool.query(`CREATE DOMAIN cents AS int; CREATE DOMAIN price AS cents; CREATE TYPE mood AS ENUM ('ok');
        ALTER TABLE t ADD a price DEFAULT 5, ADD b int8 DEFAULT 9007199254740993, ADD c mood DEFAULT 'ok',
          ADD d jsonb DEFAULT '{"a": [1]}', ADD e bytea DEFAULT '\\x00ff', ADD f timestamptz DEFAULT now(),
          ADD g tstzrange DEFAULT '[2020-01-01,)', ADD h numeric DEFAULT 1.10, ADD i float8 DEFAULT pi(),
          ADD j text[] DEFAULT '{a,NULL}', ADD k interval DEFAULT '1 day', ADD l bool, ADD m cents[] DEFAULT '{1}',
          ADD "Odd ""name" char(3) DEFAULT '', ALTER v SET STORAGE EXTERNAL;
        INSERT INTO t VALUES (1, '\uFEFF' || repeat('é😀', 50000))`);
      const reader = open(undefined, { from });
      expect(rowsOf(await reader.all())).toEqual((await from.query("TABLE t")).rows);
      await pool.query("UPDATE t SET a = 6");
      expect(rowsOf(await reader.all())).toEqual((await from.query("TABLE t")).rows);
      await from.end();
    });

    it("reports a parser's exception as invalid-record", async () => {
      const reader = await started({ from: poolWith({ types: { getTypeParser: () => BigInt } }) });
      await pool.query(insert(1));
      await expect(reader.all()).rejects.toMatchObject(failure("invalid-record", "column v of t"));
    });

    it("has the same generated columns in the snapshot and the changes", async () => {
      await pool.query(`ALTER TABLE t ADD g int GENERATED ALWAYS AS (id * 2) STORED; ${insert(1)}`);
      const reader = open();
      const rows = await select(version >= 18 ? "TABLE t" : "SELECT id, v FROM t");
      expect(rowsOf(await reader.all())).toEqual(rows);
      expect(warnings).toEqual(
        version >= 18 ? [] : [expect.stringContaining("generated column g")],
      );
      await pool.query("UPDATE t SET v = v");
      expect(rowsOf(await reader.all())).toEqual(rows);
    });

    it("reads only the named tables, and their published rows and columns", async () => {
      await pool.query(
        `CREATE PUBLICATION s FOR TABLE other, t (id) WHERE (id % 2 = 0); ${insert(1, 2)}`,
      );
      const reader = open();
      expect(rowsOf(await reader.all())).toEqual([{ id: 2 }]);
      await pool.query(`INSERT INTO other VALUES (6); ${insert(3, 4)}`);
      expect(rowsOf(await reader.all())).toEqual([{ id: 4 }]);
    });

    it.each([
      ["varchar(20)", "text", "7"],
      ["varchar(20)", "varchar(30)", "7"],
      ["smallint", "int", 7],
      ["int", "bigint", 7],
    ])("continues from %s to %s if the parsers agree", async (before, after, v) => {
      const from = poolWith().on("connect", (client) =>
        client.setTypeParser(pg.types.builtins.INT8, Number),
      );
      await pool.query(`ALTER TABLE t DROP v, ADD v ${before}`);
      // A wider integer rewrites the table.
      const reader = await started({ from, afterLoss: v === 7 ? "go-on" : "fail" });
      await pool.query(`ALTER TABLE t ALTER v TYPE ${after}; INSERT INTO t VALUES (1, '7')`);
      expect(rowsOf(await reader.all())).toEqual([{ id: 1, v }]);
    });

    it("follows an added column of a new domain, in a table with a quoted name", async () => {
      await pool.query(`ALTER TABLE t RENAME TO "It's"`);
      const reader = await started({ tables: [`public."It's"`] });
      await pool.query(
        `CREATE DOMAIN d AS int; ALTER TABLE "It's" ADD n d; INSERT INTO "It's" VALUES (1, '', 7)`,
      );
      expect(rowsOf(await reader.all())).toEqual([{ id: 1, v: "", n: 7 }]);
    });
  });

  describe("exactly once", () => {
    it("hands over from the snapshot under concurrent writes", async () => {
      await pool.query(insert(1, 3_000));
      const done = new AbortController();
      const writing = (async () => {
        for (let id = 3_001; !done.signal.aborted; id++) await pool.query(insert(id));
      })();
      const reader = open();
      const changes = await reader.until(
        (batch) => batch.records.length > 0 && !batch.defersCheckpoints,
      );
      done.abort();
      await writing;
      expect(rowsOf([...changes, ...(await reader.all())])).toEqual(await select("TABLE t"));
    });

    it.each([true, false])(
      "resumes inside and between transactions (acknowledged: %s)",
      async (isAcknowledged) => {
        let reader = await started();
        // COPY gives many rows one LSN, and the transaction that began first commits last.
        const client = await pool.connect();
        await client.query("BEGIN; COPY t (id) FROM PROGRAM 'seq 1001 12000'");
        for (let id = 1; id < 1_000; id += 100) await pool.query(insert(id, id + 99));
        await client.query("COMMIT");
        client.release();
        const ids: unknown[] = [];
        while (ids.length < 6_000) {
          let count = 0;
          ids.push(...idsOf(await reader.until(({ records }) => (count += records.length) > 500)));
          if (isAcknowledged) await acknowledge(reader);
          reader = open(await reader.close());
        }
        ids.push(...idsOf(await reader.all()));
        expect(await open(await reader.close()).all()).toEqual([]);
        expect(ids).toEqual(Array.from({ length: 12_000 }, (_, at) => at + 1));
        expect(readers.length).toBeGreaterThan(3);
      },
    );

    it("writes each row once when a run fails in the snapshot and in a transaction", async () => {
      await pool.query(insert(1, 3_000));
      const failAt = new Set([2_000, 5_000]);
      const pipeline = createPipeline();
      const sink = postgresSink<number>(pool, {
        write: (client, ids) => client.query("INSERT INTO other SELECT unnest($1::int[])", [ids]),
      });
      pipeline
        .from(postgresChanges<{ t: { id: number } }>(pool, { slot: "s", tables: ["t"] }))
        .named("in")
        .map(({ row }) => {
          if (failAt.delete(row!.id)) throw new Error("planned failure");
          return row!.id;
        })
        .to(sink, "out");
      const checkpoints = postgresCheckpoints(pool, { name: "copy" });
      const run = runPipeline(pipeline, {
        checkpoints,
        checkpointIntervalMs: 10,
        restart: { delayMs: () => 0 },
      });
      try {
        await eventually("SELECT count(*) = 3000 FROM other");
        await pool.query(insert(3_001, 6_000));
        await eventually("SELECT count(*) = 6000 FROM other");
        expect((await run.metrics()).restarts).toBe(2);
        await expect
          .poll(() => renderMetrics({ run }), WAIT)
          .toMatch(/operator_retained_bytes\{.*operator="in".*\} [1-9]/);
        expect(warnings).toContainEqual(expect.stringContaining("has no checkpoint"));
      } finally {
        await run.stop();
      }
    });

    it("makes a second reader wait, even during the snapshot", async () => {
      await pool.query(insert(1));
      const first = open();
      await first.some();
      await expect(dropPostgresSlot(pool, "s", { timeoutMs: 50 })).rejects.toMatchObject(
        failure("unavailable", "another run"),
      );
      await first.all();
      const second = open(first.position).some();
      await eventually("SELECT count(*) = 1 FROM pg_locks WHERE NOT granted");
      await pool.query(insert(2));
      await first.close();
      expect(idsOf(await second)).toEqual([2]);
    });

    it("reports a backlog while the server decodes the WAL of other tables", async () => {
      const position = await (await started()).close();
      await pool.query("INSERT INTO other SELECT generate_series(1, 50000)");
      await pool.query(insert(1));
      const changes = await open(position).until(
        (batch) => !batch.hasMore || "caughtUpAtMs" in batch,
      );
      expect(idsOf(changes)).toEqual([1]);
    });
  });

  describe("position-lost", () => {
    const DROP = "SELECT pg_drop_replication_slot('s')";
    it.each([
      [DROP, "no longer exists"],
      [`${DROP}, pg_create_logical_replication_slot('s', 'pgoutput')`, "has advanced"],
      ["SELECT pg_replication_slot_advance('s', pg_current_wal_lsn())", "has advanced"],
      ["ALTER PUBLICATION s DROP TABLE t; ALTER PUBLICATION s ADD TABLE t", "the publication s"],
      ["ALTER PUBLICATION s SET (publish = 'insert')", "the publication s"],
      ["DROP PUBLICATION s", "the publication s"],
      ["DROP TABLE t; CREATE TABLE t (id int)", "dropped, renamed or replaced"],
      [`ALTER TABLE t ALTER id TYPE int8; ${insert(2)}`, "changed its type"],
      [
        "ALTER TABLE t REPLICA IDENTITY DEFAULT; DELETE FROM t; ALTER TABLE t REPLICA IDENTITY FULL",
        "IDENTITY FULL",
      ],
    ])("follows %s, even with afterLoss", async (statement, reason) => {
      const position = await (await started()).close();
      await released();
      await pool.query(insert(1));
      await pool.query(statement);
      await expect(open(position, { afterLoss: "go-on" }).all()).rejects.toMatchObject(
        lost(reason),
      );
    });

    it("does not follow a truncation together with a table that lacks the full identity", async () => {
      await pool.query("ALTER TABLE other ADD note text; CREATE PUBLICATION s FOR ALL TABLES");
      const reader = await started();
      await pool.query(`TRUNCATE t, other; ${insert(1)}; DELETE FROM t`);
      expect(await reader.all()).toHaveLength(3);
    });

    it("follows unpublishing while it runs", async () => {
      const reader = await started();
      await pool.query("ALTER PUBLICATION s DROP TABLE t");
      await expect(reader.all()).rejects.toMatchObject(lost("the publication s"));
    });

    it("follows the invalidation of the slot", async () => {
      const position = await (await started()).close();
      await pool.query("ALTER SYSTEM SET max_slot_wal_keep_size = 0");
      await pool.query("SELECT pg_reload_conf()");
      while (
        (await value("SELECT wal_status FROM pg_replication_slots WHERE slot_name = 's'")) !==
        "lost"
      )
        await pool.query("SELECT pg_switch_wal(); CHECKPOINT");
      await pool.query("ALTER SYSTEM RESET max_slot_wal_keep_size");
      await pool.query("SELECT pg_reload_conf()");
      await expect(open(position).all()).rejects.toMatchObject(lost("wal_removed"));
    });

    it("follows a restore of the disk, even after the WAL has passed the position", async () => {
      const before = await (await started()).close();
      await restart(() => execFileSync("cp", ["-a", directory, `${directory}-copy`]));
      await pool.query(insert(1, 500));
      const reader = open(before);
      await reader.all();
      const position = await reader.close();
      await restart(async () => {
        await rm(directory, { recursive: true });
        await rename(`${directory}-copy`, directory);
      });
      await expect(open(position).all()).rejects.toMatchObject(lost("the WAL ends"));
      await pool.query("INSERT INTO other SELECT generate_series(1, 10000)");
      await expect(open(position).all()).rejects.toMatchObject(lost("differ from those"));
    });

    it("follows a promotion, even if the slot survives", async () => {
      const position = await (await started()).close();
      await restart(() => writeFile(`${directory}/standby.signal`, ""));
      await expect(open(position).all()).rejects.toMatchObject(failure("unavailable", "standby"));
      await pool.query("SELECT pg_promote()");
      await expect(open(position).all()).rejects.toMatchObject(lost("timeline 2"));
    });
  });

  describe("commands that send no changes", () => {
    const FULL = "ALTER TABLE t3 REPLICA IDENTITY FULL";
    const CREATE = `CREATE TABLE t3 (LIKE t); ${FULL}`;
    const ATTACH = "ALTER TABLE t ATTACH PARTITION t3 DEFAULT";
    const REWRITE = "ALTER TABLE t ALTER v TYPE text USING upper(v)";

    it.each([
      ["DROP TABLE t1", "t1 was detached or dropped"],
      ["ALTER TABLE t DETACH PARTITION t1 CONCURRENTLY", "t1 was detached or dropped"],
      ["TRUNCATE t1", "t1 was truncated"],
      [`${CREATE}; INSERT INTO t3 VALUES (3); ${ATTACH}`, "t3 was attached"],
      [REWRITE, "column v was rewritten"],
      ["ALTER TABLE t ALTER n TYPE numeric(10, 2)", "column n was rewritten"],
      ["ALTER TABLE t ALTER n TYPE numeric(12, 4)", ""],
      ["ALTER TABLE t RENAME v TO w", "column v was renamed"],
      ["ALTER TABLE t DROP v", "column v was renamed, dropped"],
      [
        "ALTER TABLE t ADD w text, DROP v; ALTER TABLE t RENAME w TO v",
        "column v was renamed, dropped or replaced",
      ],
      [
        "ALTER TABLE t RENAME v TO w; DELETE FROM t; ALTER TABLE t RENAME w TO v",
        "column v was renamed or dropped",
      ],
      [`${CREATE}; ${ATTACH}`, ""],
      [`CREATE TABLE t3 PARTITION OF t DEFAULT; ${FULL}; ${insert(3)}`, ""],
      ["ALTER TABLE t ADD w int DEFAULT 1", ""],
      ["ALTER TABLE t ADD w serial, ALTER v SET DEFAULT 'x'", ""],
      [`${CREATE}; ${ATTACH}; ${insert(3)}`, ""],
      ["VACUUM FULL t1", ""],
      ["VACUUM FULL t", ""],
      ["TRUNCATE t", ""],
      ["ALTER TABLE t ALTER v SET NOT NULL, ADD w int", ""],
    ])(
      "fail the source, or warn once with afterLoss, only if rows may be affected: %s",
      async (statement, trace) => {
        await pool.query(`${PARTITIONED}; CREATE TABLE t2 PARTITION OF t FOR VALUES IN (2);
        ALTER TABLE t1 REPLICA IDENTITY FULL; ALTER TABLE t2 REPLICA IDENTITY FULL;
        ALTER TABLE t ALTER v SET DEFAULT '', ADD n numeric(10, 4); ${insert(1, 2)}; ANALYZE t`);
        const position = await (await started()).close();
        await pool.query(statement);
        const isLoss = trace !== "";
        if (isLoss)
          await expect(open(position).all()).rejects.toMatchObject(failure("position-lost", trace));
        const reader = open(position, isLoss ? { afterLoss: "go-on" } : {});
        await reader.all();
        await open(await reader.close()).all();
        expect(warnings).toEqual(trace ? [expect.stringContaining(trace)] : []);
      },
    );

    it.each([
      ["ALTER TABLE t ALTER c TYPE int USING c * 100", "column c was rewritten"],
      ["ALTER TABLE t ALTER d TYPE numeric(10, 0)", "column d was rewritten"],
      ["VACUUM FULL t", ""],
      ["TRUNCATE t", ""],
    ])(
      "include a rewrite of a column that was added with a default: %s",
      async (statement, trace) => {
        await pool.query(`${insert(1, 2)}; ALTER TABLE t ADD c int DEFAULT 1, ADD d numeric DEFAULT 1.5;
        ALTER TABLE t ALTER d DROP DEFAULT`);
        const position = await (await started()).close();
        await pool.query(statement);
        const reading = open(position).all();
        if (trace) await expect(reading).rejects.toMatchObject(lost(trace));
        else await expect(reading).resolves.toBeInstanceOf(Array);
      },
    );

    it("include an added default, which is sent as an update of every row", async () => {
      await pool.query("INSERT INTO t VALUES (1, 'a')");
      const reader = await started();
      await pool.query("ALTER TABLE t ADD w int DEFAULT 1");
      const before = { id: 1, v: "a" };
      const update = { table: "t", op: "update", before, row: { ...before, w: 1 } };
      expect(await reader.all()).toEqual([
        { ...update, timeMs: expect.any(Number), isSnapshot: true },
      ]);
      expect(warnings).toEqual([]);
    });

    it("include a renamed enum label, after which afterLoss sends the rows again", async () => {
      await pool.query(`CREATE TYPE mood AS ENUM ('sad'); CREATE DOMAIN moods mood[];
        ALTER TABLE t ADD m moods; INSERT INTO t VALUES (1, 'a', '{sad}')`);
      const position = await (await started()).close();
      await pool.query("ALTER TYPE mood RENAME VALUE 'sad' TO 'glad'");
      await expect(open(position).all()).rejects.toMatchObject(lost("label 'sad' of the column m"));
      const changes = await open(position, { afterLoss: "go-on" }).all();
      expect(rowsOf(changes)).toEqual(await select("TABLE t"));
    });

    it("are found while the source runs, which does not wait for a locked table", async () => {
      const reader = await started();
      const client = await pool.connect();
      await client.query(`BEGIN; ${REWRITE}`);
      await pool.query("INSERT INTO other VALUES (1)");
      await reader.all();
      await client.query("COMMIT");
      client.release();
      await expect(reader.all()).rejects.toMatchObject(
        failure("position-lost", "column v was rewritten"),
      );
    });

    it("include the rows of a table that inherits, unless it is listed", async () => {
      await pool.query(
        "CREATE TABLE heir () INHERITS (t); ALTER TABLE heir REPLICA IDENTITY FULL; INSERT INTO heir VALUES (1)",
      );
      await expect(open().all()).rejects.toMatchObject(
        failure("invalid-option", "heir, which inherits from t"),
      );
      expect(rowsOf(await open(undefined, { tables: ["t", "heir"] }).all())).toEqual(
        await select("TABLE t"),
      );
    });
  });

  it("closes windows on a quiet table with followClock, and loses no row of a backlog", async () => {
    const sink = new MemorySink<number>();
    const source = postgresChanges(pool, { slot: "s", tables: ["t"], pollMs: 20 });
    const watermarks = boundedDisorder(({ timeMs }: PostgresChange) => timeMs, 100, {
      followClock: true,
    });
    const pipeline = createPipeline()
      .from(source, { watermarks })
      .keyBy(({ table }) => table)
      .window(tumbling(50))
      .aggregate(
        { create: () => 0, add: (count) => count + 1, result: (count) => count },
        (count) => count,
      )
      .to(sink, "out");
    const checkpoints = postgresCheckpoints(pool, { name: "windows" });
    for (const total of [2_000, 4_000]) {
      await pool.query(insert(total - 1_999, total));
      const writtenAt = await value("SELECT now()::text");
      await eventually(`SELECT now() - '${String(writtenAt)}' > '200 ms'`);
      await using run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 20 });
      await expect.poll(() => sink.committed.reduce((a, b) => a + b, 0), WAIT).toBe(total);
      await run.stop();
    }
  });

  describe("startup", () => {
    it.each(["checkpointed", "resumed"])("never replaces a slot that was %s", async (how) => {
      let owner = await started();
      if (how === "checkpointed") await owner.checkpoint();
      else await (owner = open(await owner.close())).all();
      // Another pipeline with the same slot name, or a fenced instance that found no checkpoint.
      const other = started().catch((error: unknown) => error);
      await pool.query(insert(1));
      const position = await owner.close();
      expect(await other).toMatchObject(failure("invalid-option", "existing replication slot s"));
      expect(idsOf(await open(position).all())).toEqual([1]);
    });

    it("gives the SQL that fixes wal_level", async () => {
      await pool.query("ALTER SYSTEM RESET wal_level");
      await restart();
      await applyFix("wal_level");
      await restart();
      expect(await open().all()).toEqual([]);
    });

    it("gives the SQL that fixes each privilege", async () => {
      await pool.query(`CREATE USER app; ALTER TABLE t ENABLE ROW LEVEL SECURITY; ${insert(1)}`);
      const from = poolWith({ user: "app" });
      await applyFix("REPLICATION", from);
      await applyFix("GRANT SELECT ON public.t TO app; ALTER ROLE app BYPASSRLS", from);
      await applyFix("CREATE PUBLICATION", from);
      const reader = open(undefined, { from });
      expect(idsOf(await reader.all())).toEqual([1]);
      await reader.close();
      await pool.query("REVOKE USAGE ON SCHEMA public FROM public");
      await expect(started({ from, tables: ["public.t"] })).rejects.toThrow(
        "GRANT USAGE ON SCHEMA public TO app",
      );
    });

    it("publishes no table whose updates would then fail", async () => {
      await pool.query("CREATE TABLE keyless (id int)");
      await expect(started({ tables: ["t", "keyless"] })).rejects.toThrow(
        "ALTER TABLE keyless REPLICA IDENTITY FULL",
      );
      await expect(started({ tables: ["t", "absent"] })).rejects.toThrow("no table named absent");
      expect(await select("TABLE pg_publication")).toEqual([]);
    });

    it("publishes no table with a virtual column", async ({ skip }) => {
      skip(version < 18, "not applicable before PostgreSQL 18");
      await pool.query("ALTER TABLE t ADD g int GENERATED ALWAYS AS (id) VIRTUAL");
      await expect(started()).rejects.toThrow("virtual column g");
      await pool.query("UPDATE t SET v = ''");
      await pool.query(
        "CREATE PUBLICATION s FOR TABLE t WITH (publish_generated_columns = stored)",
      );
      await expect(pool.query("UPDATE t SET v = ''")).rejects.toThrow("cannot update");
    });

    it("gives the SQL that publishes generated columns, which updates need", async ({ skip }) => {
      skip(version < 18, "not applicable before PostgreSQL 18");
      await pool.query(
        "ALTER TABLE t ADD g int GENERATED ALWAYS AS (id) STORED; CREATE PUBLICATION s FOR TABLE t",
      );
      await expect(pool.query("UPDATE t SET v = ''")).rejects.toThrow("cannot update");
      await applyFix("publish_generated_columns");
      await pool.query("UPDATE t SET v = ''");
      expect(await open().all()).toEqual([]);
    });

    it("requires whole rows from every partition, including later ones", async () => {
      await pool.query(`${PARTITIONED}; ${insert(1)}; CREATE PUBLICATION s FOR TABLE t`);
      await applyFix("ALTER TABLE t1 REPLICA IDENTITY FULL");
      await applyFix("publish_via_partition_root");
      const reader = open();
      expect(idsOf(await reader.all())).toEqual([1]);
      await pool.query("CREATE TABLE t2 PARTITION OF t DEFAULT; UPDATE t SET id = 2");
      expect(await reader.all()).toMatchObject([
        { table: "t", op: "delete" },
        { table: "t", op: "insert" },
      ]);
      await pool.query("DELETE FROM t");
      await expect(reader.all()).rejects.toMatchObject(lost("IDENTITY FULL"));
    });

    it("gives the SQL that fixes a new partition while that still avoids a rebuild", async () => {
      await pool.query(`${PARTITIONED}; ALTER TABLE t1 REPLICA IDENTITY FULL`);
      const reader = await started();
      await pool.query("CREATE TABLE t2 PARTITION OF t DEFAULT; INSERT INTO t VALUES (2)");
      await reader.all();
      await reader.all();
      expect(warnings).toHaveLength(1);
      await pool.query(`${warnings[0]!.split("Run: ")[1]} DELETE FROM t`);
      expect(await reader.all()).toMatchObject([{ op: "delete", row: { id: 2, v: null } }]);
    });

    it("leaves the running instance alone if a release does not fit its checkpoint", async () => {
      const sink = new MemorySink<unknown>();
      const deploy = ({ tables = ["t"], name = "state", initial = 0 as unknown }) => {
        const pipeline = createPipeline()
          .from(postgresChanges(pool, { slot: "s", tables }))
          .map(({ row }) => Number(row!["id"]))
          .keyBy((id) => id)
          .aggregate({ create: () => initial, add: (state) => state, result: String }, String)
          .named(name)
          .to(sink, "out");
        const checkpoints = postgresCheckpoints(pool, { name: "releases" });
        return runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 600_000 });
      };
      await pool.query(insert(1, 20));
      await using healthy = deploy({});
      await eventually("SELECT count(*) = 1 FROM pg_stat_replication WHERE state = 'streaming'");
      await healthy.savepoint({ write: async () => {} });
      for (const release of [{ tables: ["t", "other"] }, { name: "new" }, { initial: [] }])
        await expect(deploy(release).done).rejects.toMatchObject({ code: "incompatible-state" });
      await pool.query(insert(21));
      await healthy.savepoint({ write: async () => {} });
      expect(await healthy.stop()).toBe("stopped");
    });

    it("takes over only with a release whose sources can start", async () => {
      const deploy = (from?: pg.Pool, options?: Partial<PostgresChangesOptions>) => {
        const pipeline = createPipeline();
        const sources = [postgresChanges(pool, { slot: "s", tables: ["t"] })];
        if (from) sources.push(postgresChanges(from, { slot: "z", tables: ["t"], ...options }));
        for (const [at, source] of sources.entries())
          pipeline.from(source).named(`in${at}`).to(new MemorySink(), `out${at}`);
        const checkpoints = postgresCheckpoints(pool, { name: "sources", pollIntervalMs: 20 });
        return runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 600_000 });
      };
      const streaming = (count: number) =>
        eventually(`SELECT count(*) = ${count} FROM pg_stat_replication WHERE state = 'streaming'`);
      await pool.query(`CREATE USER plain; CREATE USER reader REPLICATION; GRANT SELECT ON t TO reader;
        CREATE USER crowded CONNECTION LIMIT 0`);
      await using healthy = deploy();
      await streaming(1);
      await healthy.savepoint({ write: async () => {} });
      for (const [user, options, problem] of [
        ["postgres", { tables: ["other"] }, "REPLICA IDENTITY FULL"],
        ["postgres", { slot: "s" }, "existing replication slot"],
        ["plain", {}, "replication privilege"],
        ["reader", {}, "CREATE PUBLICATION"],
      ] as const) {
        const cause = failure("invalid-option", problem);
        await expect(deploy(poolWith({ user }), options).done).rejects.toMatchObject({ cause });
      }
      expect(await deploy(poolWith({ database: "absent" })).stop()).toBe("cancelled");
      await pool.query(insert(1));
      await healthy.savepoint({ write: async () => {} });

      await using next = deploy(pool);
      await expect(healthy.done).rejects.toMatchObject({ code: "fenced" });
      await streaming(2);
      // The missing connections may be those of the running instance.
      await using crowded = deploy(poolWith({ user: "crowded" }));
      await expect(next.done).rejects.toMatchObject({ code: "fenced" });
      await crowded.cancel();
      await dropPostgresSlot(pool, "z");
    });

    it("leaves no server process and no publication after checking its setup", async () => {
      const source = postgresChanges(pool, { slot: "s", tables: ["t"], pollMs: 100 });
      const { signal } = new AbortController();
      const context = { id: "", subtask: 0, subtasks: 1, positions: new Map(), signal };
      const client = await pool.connect();
      await client.query("BEGIN; LOCK t");
      await expect(source.checkSetup!(context)).resolves.toBeUndefined();
      await eventually("SELECT count(*) = 0 FROM pg_stat_replication");
      client.release(true);
      await postgresChanges(pool, { slot: "s", tables: ["t"] }).checkSetup!(context);
      expect(await select("TABLE pg_publication")).toEqual([]);
    });

    it("rejects the checkpoint of other tables, another slot or another source", async () => {
      const { position } = await started();
      expect(() => open(position, { tables: ["t", "other"] })).toThrow("the tables t.");
      expect(() => open(position, { slot: "z" })).toThrow("the slot s");
      expect(() => open(7)).toThrow("did not store");
    });

    it("holds no table while it waits for a series of migrations", async () => {
      await pool.query(`CREATE TABLE u (LIKE t); ALTER TABLE u REPLICA IDENTITY FULL; ${insert(1)};
        CREATE PUBLICATION s FOR TABLE t, u`);
      const client = await pool.connect();
      await client.query(`BEGIN; ${insert(2)}`);
      let isRead = false;
      const reading = open(undefined, { tables: ["t", "u"] })
        .all()
        .finally(() => (isRead = true));
      const isWaiting = "SELECT count(*) > 0 FROM pg_locks WHERE NOT granted";
      await eventually(isWaiting);
      for (let step = 0; step < 3; step++) {
        await client.query("COMMIT; BEGIN; SET LOCAL deadlock_timeout = 1; LOCK u");
        await expect.poll(async () => isRead || (await value(isWaiting)), WAIT).toBe(true);
        await client.query("LOCK t");
      }
      await client.query("COMMIT");
      client.release();
      expect(idsOf(await reading)).toEqual([1, 2]);
    });

    it("names a statement that its snapshot blocks", async () => {
      await pool.query(insert(1, 100_000));
      const reader = open();
      await reader.some();
      const migration = pool.query("ALTER TABLE t ADD note text");
      await expect
        .poll(() => warnings, WAIT)
        .toEqual([expect.stringContaining("blocks the server")]);
      await reader.all();
      await migration;
    });

    it("names the writer that slot creation waits for, and leaves no slot if stopped", async () => {
      const client = await pool.connect();
      await client.query(`BEGIN; ${insert(1)}`);
      const reader = open();
      const reading = reader.all();
      await eventually("SELECT count(*) = 1 FROM pg_locks WHERE NOT granted");
      const { rows } = await client.query("SELECT pg_backend_pid() AS pid");
      await expect
        .poll(() => warnings, WAIT)
        .toEqual([expect.stringContaining(`process ${rows[0].pid} `)]);
      await reader.close();
      expect(await reading).toEqual([]);
      await eventually("SELECT count(*) = 0 FROM pg_replication_slots");
      client.release(true);
    });
  });

  describe("the server", () => {
    it("retains WAL only until a checkpoint while the tables are idle, and warns once", async () => {
      const reader = await started({ warnAtRetainedBytes: 500_000 });
      await pool.query("INSERT INTO other SELECT generate_series(1, 10000)");
      await reader.all();
      await reader.all();
      expect(reader.reader.retainedBytes).toBeGreaterThan(500_000);
      while (reader.reader.retainedBytes! > 10_000) {
        // The server otherwise logs a restart point for slots every 15 seconds.
        await pool.query("CHECKPOINT");
        await reader.all();
        await acknowledge(reader);
      }
      expect(warnings).toEqual([expect.stringContaining("bytes of WAL")]);
    });

    it.each(["TABLE t", "ALL TABLES"])(
      "gets no checkpoint for the WAL of a checkpoint: FOR %s",
      async (scope) => {
        await pool.query(`CREATE PUBLICATION s FOR ${scope}; ${insert(1)}`);
        const sink = new MemorySink<unknown>();
        const source = postgresChanges(pool, { slot: "s", tables: ["t"] });
        const checkpoints = postgresCheckpoints(pool, { name: "idle" });
        const pipeline = createPipeline().from(source).to(sink, "out");
        await using run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 10 });
        await expect.poll(() => sink.committed, WAIT).toHaveLength(1);
        const save = vi.spyOn(checkpoints, "save");
        const completed = async () => (await run.metrics()).checkpoints.completed;
        await expect.poll(completed, WAIT).toBeGreaterThan((await completed()) + 20);
        expect(save.mock.calls.length).toBeLessThan(3);
      },
    );

    it("stays connected under backpressure, beyond every timeout", async () => {
      const from = poolWith({ statement_timeout: 1_000, query_timeout: 1_000 });
      // A poll may be slow on a busy machine. Hooks do not run on the replication connection.
      from.on("connect", (client) => void client.query("SET statement_timeout = 0"));
      const reader = await started({ from, timeoutMs: 1_500 });
      await pool.query(insert(1, 20_000));
      await eventually("SELECT reply_time > backend_start + '3 s' FROM pg_stat_replication");
      expect(await reader.all()).toHaveLength(20_000);
    });

    it("is unavailable and not caught up if it hangs", async () => {
      // Time passes faster only during the hang, because `timeoutMs` also limits the start.
      let speed = 1;
      const setTimer: Clock["setTimer"] = (ms, fire) => systemClock.setTimer(ms / speed, fire);
      const reader = await started({ timeoutMs: 10_000, clock: { ...systemClock, setTimer } });
      const pid = Number(await value("SELECT active_pid FROM pg_replication_slots WHERE active"));
      process.kill(pid, "SIGSTOP");
      await pool.query(insert(1));
      speed = 20;
      const reading = reader.all().finally(() => process.kill(pid, "SIGCONT"));
      await expect(reading).rejects.toMatchObject(failure("unavailable", "did not respond"));
    });

    it("shuts down with unacknowledged changes, which are read afterwards", async () => {
      const reader = open(undefined, { pollMs: 600_000, timeoutMs: 600_000 });
      await reader.until(({ hasMore }) => !hasMore);
      await acknowledge(reader);
      await pool.query(insert(1));
      await restart();
      expect(idsOf(await open(reader.position).all())).toEqual([1]);
    });

    it("keeps no slot for a run without durable checkpoints", async () => {
      const reader = open(undefined, {}, { hasDurableCheckpoints: false });
      await reader.all();
      await pool.query(insert(1));
      expect(idsOf(await reader.all())).toEqual([1]);
      const position = await reader.close();
      await eventually("SELECT count(*) = 0 FROM pg_replication_slots");
      expect(() => open(position)).toThrow("it was temporary");
    });

    it("loses the slot and only the source's own publication to dropPostgresSlot", async () => {
      await (await started()).close();
      expect(await dropPostgresSlot(pool, "s")).toBe(true);
      expect(await select("TABLE pg_replication_slots")).toEqual([]);
      await pool.query("CREATE PUBLICATION s");
      expect(await dropPostgresSlot(pool, "s")).toBe(false);
      expect(await select("TABLE pg_publication")).toHaveLength(1);
    });
  });
});
