import { seededRandom } from "@quorate/runtime";
import { type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  dropPostgresSlot,
  type PostgresChange,
  postgresChanges,
  postgresCheckpoints,
  postgresSink,
} from "../../../src/postgres.ts";
import { createPipeline, runPipeline } from "../../../src/index.ts";
import { missing } from "./server.ts";
import { TestReader } from "./test-reader.ts";

/** `QUORATE_SEED` is the first seed, and `QUORATE_SEEDS` their number. */
const FIRST_SEED = Number(process.env["QUORATE_SEED"] ?? 0);
const SEEDS = Number(process.env["QUORATE_SEEDS"] ?? 15);

const full = (table: string) => `ALTER TABLE ${table} REPLICA IDENTITY FULL`;
const COLUMNS = "id int NOT NULL, n int, note varchar(9), price numeric(8, 2), state state";
const LAYOUTS = {
  keyed: `CREATE TABLE t (${COLUMNS}, PRIMARY KEY (id))`,
  keyless: `CREATE TABLE t (${COLUMNS})`,
  partitioned: `CREATE TABLE t (${COLUMNS}, PRIMARY KEY (id)) PARTITION BY RANGE (id);
    CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (5); ${full("low")};
    CREATE TABLE high PARTITION OF t FOR VALUES FROM (5) TO (100); ${full("high")}`,
};

// In these statements, `#` is the number of the step, and `@` a random digit.
const INSERT = `INSERT INTO t (id, n, note, price, state)
  SELECT id, 0, 'a', 1.25, 'open' FROM generate_series(@, 9) id ON CONFLICT DO NOTHING`;
const WRITES = [
  INSERT,
  "UPDATE t SET n = n + 1 WHERE id >= @",
  "UPDATE t SET state = (SELECT max(label) FROM unnest(enum_range(state)) label) WHERE id = @",
  "UPDATE t SET id = 10 + # WHERE id = @",
  "DELETE FROM t WHERE id % 10 = @",
];
/** The source must continue after these. */
const MIGRATIONS = [
  "ALTER TABLE t ADD c# int",
  "ALTER TABLE t ADD c# int NOT NULL DEFAULT #",
  "ALTER TABLE t ADD c# int DEFAULT #; UPDATE t SET c# = 0 WHERE id > @",
  "ALTER TABLE t ADD c# int DEFAULT #; ALTER TABLE t ALTER c# DROP DEFAULT",
  "ALTER TABLE t ADD c# state DEFAULT 'paid', ADD d# jsonb DEFAULT '[#]'",
  "ALTER TABLE t ADD c# uuid DEFAULT gen_random_uuid()",
  "ALTER TABLE t ADD c# serial, ALTER n SET DEFAULT #",
  "ALTER TABLE t ALTER price SET NOT NULL; TRUNCATE t",
  "ALTER TYPE state ADD VALUE 'v#'",
  "ALTER TABLE t ADD CHECK (n < 1000) NOT VALID",
];
const NOT_NULL_NOT_VALID =
  "ALTER TABLE t ADD c# int DEFAULT #; ALTER TABLE t ADD NOT NULL c# NOT VALID";
const CREATE = `CREATE TABLE p# (LIKE t INCLUDING ALL); ${full("p#")}`;
const ATTACH = "ALTER TABLE t ATTACH PARTITION p# FOR VALUES FROM (#00) TO (#99)";
const FILL = "INSERT INTO p# (id, n, price) VALUES (#0@, 0, 1)";
const ATTACH_EMPTY = `${CREATE}; ${ATTACH}; ${FILL}`;
/** These may stop the source. One of them can end a seed. */
const LAST_MIGRATIONS = [
  "ALTER TYPE state RENAME VALUE 'open' TO 'unpaid'",
  "ALTER TABLE t ALTER price TYPE numeric(8, 0)",
  "ALTER TABLE t ALTER note TYPE varchar(9) USING upper(note)",
  "ALTER TABLE t ALTER note TYPE text",
  "ALTER TABLE t ALTER n TYPE bigint",
];
/** The row has a later transaction ID than the attachment. */
const ATTACH_FILLED = `${CREATE}; SAVEPOINT s; ${FILL}; RELEASE s; ${ATTACH}`;

/** A row that precedes a column without a default does not have it, which stands for NULL. */
const textOf = (row: object) =>
  JSON.stringify(Object.entries(row).filter(([, value]) => value !== null));

/** Applies a change as any sum would: it can remove only a row that it has added. */
function apply(rows: string[], change: PostgresChange): void {
  if (change.op === "truncate") return void rows.splice(0);
  if (change.op !== "insert") {
    const old = textOf(change.op === "update" ? change.before : change.row);
    if (!rows.includes(old)) throw new Error(`${old} is not among ${rows.join()}`);
    rows.splice(rows.indexOf(old), 1);
  }
  if (change.op !== "delete") rows.push(textOf(change.row));
}

describe.skipIf(missing !== "")(`postgresChanges across migrations${missing}`, () => {
  let server: StartedServer;
  let pool: pg.Pool;
  let version: number;

  beforeAll(async () => {
    server = await startPostgres({ wal_level: "logical", fsync: "off", autovacuum: "off" });
    pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
    pool.on("error", () => {});
    version = Number((await pool.query("SHOW server_version_num")).rows[0].server_version_num);
  }, 60_000);
  afterAll(async () => {
    await pool.end();
    await server.stop();
  });

  async function create(layout: keyof typeof LAYOUTS): Promise<void> {
    await pool.query(`DROP SCHEMA public CASCADE; CREATE SCHEMA public;
      CREATE TYPE state AS ENUM ('open', 'paid'); ${LAYOUTS[layout]}; ${full("t")}`);
  }

  async function runSeed(seed: number, steps: string[]): Promise<void> {
    const random = seededRandom(`migrations ${seed}`);
    const below = (count: number) => Math.floor(random.next() * count);
    const pick = <T>(items: readonly T[]) => items[below(items.length)]!;
    const layout = pick(["keyed", "keyless", "partitioned"] as const);
    const isPartitioned = layout === "partitioned";
    const run = async (sql: string) => {
      const text = sql.replaceAll("#", `${steps.length}`).replaceAll("@", () => `${below(10)}`);
      steps.push(text);
      await pool.query(`BEGIN; ${text}; COMMIT`);
    };
    steps.push(layout);
    await create(layout);
    await run(INSERT);

    const source = postgresChanges(pool, { slot: "s", tables: ["t"], pollMs: 20 });
    let checkpoint = { position: undefined as unknown, rows: [] as string[] };
    let rows: string[] = [];
    let reader: TestReader | undefined;
    const crash = async () => {
      steps.push("crash");
      await reader?.close();
      reader = undefined;
      rows = [...checkpoint.rows];
    };
    /** Reads until it has caught up, or for `batches` with records. */
    const read = async (batches = Infinity) => {
      steps.push(`read ${batches}`);
      const nowMs = Date.now();
      reader ??= new TestReader(source, checkpoint.position);
      await reader.until(({ records, position, defersCheckpoints, caughtUpAtMs = 0 }) => {
        for (const change of records) apply(rows, change);
        if (!defersCheckpoints) checkpoint = { position, rows: [...rows] };
        return caughtUpAtMs > nowMs || (records.length > 0 && --batches === 0);
      });
    };
    const expectEqual = async () => {
      await read();
      expect(rows.toSorted()).toEqual((await pool.query("TABLE t")).rows.map(textOf).toSorted());
    };
    const migrations = [
      ...MIGRATIONS,
      ...(isPartitioned ? [ATTACH_EMPTY, ATTACH_EMPTY] : []),
      ...(version >= 180_000 ? [NOT_NULL_NOT_VALID] : []),
    ];
    try {
      await read();
      if (below(3) === 0) await crash();
      for (let left = 1 + below(3); left > 0; left--) {
        await run(pick(migrations));
        for (let writes = below(4); writes > 0; writes--) await run(pick(WRITES));
        if (below(3) === 0) await read(1 + below(2));
        if (below(6) === 0) await crash();
      }
      await expectEqual();
      if (below(2) === 0) return;
      await run(pick([...LAST_MIGRATIONS, ...(isPartitioned ? [ATTACH_FILLED] : [])]));
      if (below(2) === 0) await run("DELETE FROM t WHERE id = @");
      // Changes may precede the failure, so only the failure or the whole result counts.
      const nowMs = Date.now();
      const changes = await reader!
        .until(({ caughtUpAtMs = 0 }) => caughtUpAtMs > nowMs)
        .catch((error: unknown) => void expect(error).toMatchObject({ code: "position-lost" }));
      for (const change of changes ?? []) apply(rows, change);
      if (changes) await expectEqual();
    } finally {
      await reader?.close();
      await dropPostgresSlot(pool, "s");
    }
  }

  it(
    "retracts only rows that it has delivered, and equals the table or stops, across crashes",
    async () => {
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
        const steps: string[] = [];
        await runSeed(seed, steps).catch((cause: unknown) => {
          throw new Error(`QUORATE_SEED=${seed}\n${steps.join("\n")}`, { cause });
        });
        // A slot's start reads the catalog, whose dead rows would slow every seed down.
        if (seed % 20 === 19) await pool.query("VACUUM");
      }
    },
    60_000 + SEEDS * 10_000,
  );

  it("keeps a sum of a new column exact while the sink stages records in the same database", async () => {
    await create("keyed");
    await pool.query(`INSERT INTO t (id) SELECT generate_series(1, 12000);
      CREATE TABLE total AS SELECT 0 AS fees`);
    const feeOf = (row: Record<string, unknown> | undefined) => Number(row?.["fee"] ?? 0);
    const sink = postgresSink<number>(pool, {
      maxRecords: 10,
      write: (db, all) =>
        db.query("UPDATE total SET fees = fees + $1", [all.reduce((a, b) => a + b, 0)]),
    });
    const pipeline = createPipeline()
      .from(postgresChanges(pool, { slot: "s", tables: ["t"], pollMs: 20 }))
      .named("changes")
      .map((change) =>
        change.op === "insert"
          ? 1
          : feeOf(change.row) - (change.op === "update" ? feeOf(change.before) : 0),
      )
      .to(sink, "total");
    const checkpoints = postgresCheckpoints(pool, { name: "fees" });
    const fees = async () => (await pool.query("TABLE total")).rows[0].fees;
    await using run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 200 });
    await expect.poll(fees).toBe(12_000);
    await pool.query("UPDATE t SET n = 1 WHERE id <= 50");
    await pool.query("ALTER TABLE t ADD fee int DEFAULT 50; UPDATE t SET fee = 51 WHERE id <= 100");
    await expect.poll(fees).toBe(12_000 * 51 + 100);
    expect(await run.stop()).toBe("stopped");
    await dropPostgresSlot(pool, "s");
  }, 120_000);

  it("decodes a backlog with the columns of its time, after a partition was attached", async () => {
    await create("partitioned");
    const source = postgresChanges(pool, { slot: "s", tables: ["t"], pollMs: 20 });
    const first = new TestReader(source);
    await first.all();
    const position = await first.close();
    for (const sql of [INSERT, "ALTER TABLE t ADD c int DEFAULT 1", ATTACH_EMPTY])
      await pool.query(sql.replaceAll(/[#@]/g, "1"));
    const reader = new TestReader(source, position);
    onTestFinished(async () => void (await reader.close(), await dropPostgresSlot(pool, "s")));
    const rows: string[] = [];
    for (const change of await reader.all()) apply(rows, change);
    expect(rows.toSorted()).toEqual((await pool.query("TABLE t")).rows.map(textOf).toSorted());
  }, 120_000);

  it("does not block the next migration while the pipeline reads the rows again", async () => {
    await create("keyed");
    await pool.query("INSERT INTO t (id) SELECT generate_series(1, 20000)");
    const reader = new TestReader(postgresChanges(pool, { slot: "s", tables: ["t"], pollMs: 20 }));
    await reader.all();
    await pool.query("ALTER TABLE t ADD fee int DEFAULT 50");
    const first = await reader.some();
    await pool.query("TRUNCATE t");
    const ops = [...first, ...(await reader.all())].map(({ op }) => op);
    expect(ops).toEqual([...Array.from({ length: 20_000 }, () => "update"), "truncate"]);
    expect((await pool.query("SELECT FROM pg_replication_slots WHERE temporary")).rows).toEqual([]);
    await reader.close();
    await dropPostgresSlot(pool, "s");
  }, 120_000);
});
