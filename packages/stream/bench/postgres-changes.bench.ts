import { execFile } from "node:child_process";
import { devNull } from "node:os";
import { promisify } from "node:util";
import {
  type Bench,
  defineBench,
  isSelected,
  measured,
  reportMissingPeer,
  type Row,
  type Run,
} from "@quorate/bench";
import { noPostgres, startPostgres } from "@quorate/servers";
import pg from "pg";
import { LogicalReplicationService, PgoutputPlugin } from "pg-logical-replication";
import { dropPostgresSlot, postgresChanges, postgresCheckpoints } from "../src/postgres.ts";
import { createPipeline, noRestart, type PipelineRun, runPipeline } from "../src/index.ts";

const CASES = [
  { name: "PostgreSQL changes, 1,000 per transaction", size: 1_000, changes: 300_000 },
  { name: "PostgreSQL changes, 1 per transaction", size: 1, changes: 60_000 },
];

/**
 * Reads a backlog of equally many inserts, updates and deletes. The rate is by elapsed time, from
 * connecting to the last change. Only the pipeline takes checkpoints, and pg_recvlogical decodes
 * nothing.
 */
const bench: Bench = defineBench(async (options) => {
  const rows: (Row | undefined)[] = [];
  for (const { name, size, changes } of CASES.filter((each) => isSelected(options, each.name))) {
    if (noPostgres) {
      reportMissingPeer("PostgreSQL", noPostgres);
      break;
    }
    const server = await startPostgres({ wal_level: "logical", autovacuum: "off" });
    const backlog = new Backlog(server.port, options.quick ? 3_000 : changes);
    try {
      await backlog.write(size);
      rows.push(
        await measured(options, {
          case: name,
          unit: "thousand changes/s",
          ours: backlog.timed(readWithPipeline),
          peers: {
            "pg-logical-replication": backlog.timed(readWithLibrary),
            pg_recvlogical: backlog.timed(readWithProgram),
          },
          goal: ({ ours, peers: { "pg-logical-replication": goal } }) => ({
            goal,
            met: ours >= goal,
          }),
        }),
      );
    } finally {
      await backlog.pool.end();
      await server.stop();
    }
  }
  return rows;
});

export default bench;

/** Resolves at the last change, with a function that disconnects. */
type Read = (backlog: Backlog) => Promise<() => unknown>;

/** Every run reads the same WAL, from copies of one slot and one checkpoint. */
class Backlog {
  readonly url: string;
  readonly pool: pg.Pool;
  readonly changes: number;
  endLsn = "";

  constructor(port: number, changes: number) {
    this.url = `postgres://postgres@127.0.0.1:${port}/postgres`;
    this.pool = new pg.Pool({ connectionString: this.url }).on("error", () => {});
    this.changes = changes;
  }

  async write(size: number): Promise<void> {
    const { pool } = this;
    await pool.query(`
      CREATE TABLE orders (id int PRIMARY KEY, customer int, cents int, note text, at timestamptz);
      ALTER TABLE orders REPLICA IDENTITY FULL;
      CREATE PUBLICATION bench FOR TABLE orders;
      INSERT INTO orders VALUES (-1)`);
    const run = await runUntil(pool, 1);
    await run.savepoint({ write: async () => {} });
    await run.stop();
    await pool.query("SELECT pg_copy_logical_replication_slot('bench', 'original')");
    await pool.query(
      "CREATE TABLE first AS TABLE saved; CREATE TABLE first_chunks AS TABLE saved_chunks",
    );
    const last = `start + ${size - 1}`;
    await pool.query(`DO $$ BEGIN
      SET synchronous_commit = off; SET enable_seqscan = off;
      FOR start IN 1..${this.changes / 3} BY ${size} LOOP
        INSERT INTO orders SELECT i, i % 1000, i, md5(i::text), now() FROM generate_series(start, ${last}) i;
        COMMIT;
        UPDATE orders SET cents = cents + 1 WHERE id BETWEEN start AND ${last};
        COMMIT;
        DELETE FROM orders WHERE id BETWEEN start AND ${last};
        COMMIT;
      END LOOP;
      RESET ALL; END $$`);
    await pool.query("CHECKPOINT");
    this.endLsn = (await pool.query("SELECT pg_current_wal_flush_lsn() AS lsn")).rows[0].lsn;
  }

  timed(read: Read): Run {
    return async () => {
      const { pool } = this;
      await pool.query("SELECT pg_terminate_backend(active_pid, 60000) FROM pg_replication_slots");
      await dropPostgresSlot(pool, "bench");
      await pool.query("SELECT pg_copy_logical_replication_slot('original', 'bench')");
      await pool.query(
        "DELETE FROM saved; INSERT INTO saved TABLE first; INSERT INTO saved_chunks TABLE first_chunks",
      );
      const startMs = performance.now();
      const disconnect = await read(this);
      const value = this.changes / (performance.now() - startMs);
      await disconnect();
      return { value };
    };
  }
}

/** Starts a pipeline, and resolves once its sink has received this many changes. */
function runUntil(pool: pg.Pool, changes: number): Promise<PipelineRun> {
  return new Promise((resolve, reject) => {
    let left = changes;
    const write = (records: readonly unknown[]): void => {
      left -= records.length;
      if (left === 0) resolve(run);
    };
    const pipeline = createPipeline()
      .from(postgresChanges(pool, { slot: "bench", tables: ["orders"] }))
      .named("changes")
      .to({ recover() {}, open: () => ({ write, prepare() {}, commit() {} }) }, "count");
    const checkpoints = postgresCheckpoints(pool, { name: "bench", table: "saved" });
    const run = runPipeline(pipeline, {
      checkpoints,
      checkpointIntervalMs: 1_000,
      restart: noRestart,
    });
    run.done.catch(reject);
  });
}

const readWithPipeline: Read = async ({ pool, changes }) => {
  const run = await runUntil(pool, changes);
  return () => run.cancel();
};

/** The library is spared its acknowledgement of each message, and flow control is off. */
const readWithLibrary: Read = ({ url, changes }) =>
  new Promise((resolve, reject) => {
    const acknowledge = { auto: false, timeoutSeconds: 0 } as const;
    const service = new LogicalReplicationService({ connectionString: url }, { acknowledge });
    let left = changes;
    service.on("data", (_, { tag }: { tag: string }) => {
      const isChange = tag === "insert" || tag === "update" || tag === "delete";
      if (isChange && --left === 0) resolve(() => service.stop());
    });
    service.on("error", reject);
    service
      .subscribe(new PgoutputPlugin({ protoVersion: 1, publicationNames: ["bench"] }), "bench")
      .catch(reject);
  });

const readWithProgram: Read = async ({ url, endLsn }) => {
  const flags = "--start --no-loop -S bench -F 0 -o proto_version=1 -o publication_names=bench";
  await promisify(execFile)("pg_recvlogical", [
    ...flags.split(" "),
    "-d",
    url,
    "-E",
    endLsn,
    "-f",
    devNull,
  ]);
  return () => {};
};
