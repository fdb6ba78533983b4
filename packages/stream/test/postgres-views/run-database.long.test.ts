import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { type Clock, systemClock } from "@quorate/runtime";
import { type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  type PostgresViews,
  type PostgresViewsOptions,
  postgresViews,
} from "../../src/postgres.ts";
import type { Columns } from "../../src/postgres-views/definition/columns.ts";
import { fixedDelay, noRestart } from "../../src/run/restart-strategy.ts";
import { missing } from "../connectors/postgres/server.ts";
import { startRelay } from "./run-relay.ts";

const WAIT = { timeout: 60_000, interval: 10 };
const full = (...tables: string[]) =>
  tables.map((table) => `ALTER TABLE ${table} REPLICA IDENTITY FULL;`).join("");
const SCHEMA = `DROP OWNED BY app CASCADE; DROP SCHEMA IF EXISTS public, hidden CASCADE;
  CREATE SCHEMA public; GRANT ALL ON SCHEMA public TO app; GRANT ALL ON DATABASE postgres TO app;
  ALTER ROLE app REPLICATION NOBYPASSRLS; SET LOCAL ROLE app;
  CREATE TYPE color AS ENUM ('red', 'blue', 'green');
  CREATE TABLE t (id int PRIMARY KEY, k color, v int NOT NULL) PARTITION BY RANGE (id);
  CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (10);
  CREATE TABLE high PARTITION OF t FOR VALUES FROM (10) TO (20);
  CREATE TABLE u (LIKE t); ${full("t", "low", "high", "u")}
  INSERT INTO t VALUES (1, 'red', 1), (2, NULL, 2), (11, 'red', 4), (12, 'blue', 8);
  INSERT INTO u VALUES (21, 'green', 16);
  CREATE TABLE sums (k text UNIQUE NULLS NOT DISTINCT, v bigint);
  CREATE TABLE copy (id int PRIMARY KEY, k text, v int)`;
const UPDATE = "UPDATE t SET v = v + 1";
const COLUMNS = { id: "int", k: "text?", v: "int" } as const;

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;
let server: StartedServer;
let admin: pg.Pool;
let warnings: string[];

type Define = (views: PostgresViews) => void;
const sums = (views: PostgresViews, overwrite = false): void => {
  const view = views.table("t", COLUMNS).groupBy(["k"], (group) => ({ v: group.sum("v") }));
  views.keep("sums", view, { key: ["k"], overwrite });
};
function copy({
  from = "t",
  to = "copy",
  columns = COLUMNS,
  key = ["id"],
  overwrite = false,
}: Partial<{
  from: string;
  to: string;
  columns: Columns;
  key: string[];
  overwrite: boolean;
}> = {}): Define {
  return (views) => views.keep(to, views.table(from, columns), { key, overwrite });
}

const sql = async (text: string) => (await admin.query(text)).rows;
const asApp = (text: string) => sql(`SET LOCAL ROLE app; ${text}`);
const rowsOf = (query: string) => sql(`SELECT q::text FROM (${query}) q ORDER BY 1`);
const slots = () => sql("TABLE pg_replication_slots");
const waiting = () => sql("SELECT FROM pg_locks WHERE NOT granted");
const connect = (user: string, port: number) =>
  new pg.Pool({ host: "127.0.0.1", port, user, database: "postgres" }).on("error", () => {});

/**
 * A clock on which `timeoutMs` passes in 700 ms while `isDue`, and otherwise never. On the system's
 * clock, a short `timeoutMs` also limits the start, which takes longer than that on a busy machine.
 */
function timingOutWhile(isDue: () => boolean, timeoutMs = 60_000): Clock {
  const setTimer: Clock["setTimer"] = (delayMs, fire) => {
    if (delayMs !== timeoutMs) return systemClock.setTimer(delayMs, fire);
    const interval = setInterval(() => {
      if (!isDue()) return;
      clearInterval(interval);
      fire();
    }, 700);
    return { cancel: () => clearInterval(interval) };
  };
  return { ...systemClock, setTimer };
}

function start(
  define: Define = sums,
  options: Partial<PostgresViewsOptions> = {},
  port = server.port,
  clock = systemClock,
) {
  const pool = connect("app", port);
  const restart = fixedDelay({ delayMs: 20, maxRestarts: Infinity });
  const views = postgresViews(
    pool,
    { name: "v", commitIntervalMs: 5, restart, ...options },
    { clock },
  );
  define(views);
  const run = views.run();
  run.done.catch(() => {});
  onTestFinished(() => run[Symbol.asyncDispose]().then(() => pool.end()));
  return run;
}

async function live(...values: Parameters<typeof start>) {
  const run = start(...values);
  await run.caughtUp();
  return run;
}

async function expectCurrent(run: ReturnType<typeof start>): Promise<void> {
  await run.caughtUp();
  expect(await rowsOf("SELECT k, v FROM sums")).toEqual(
    await rowsOf("SELECT k, sum(v) FROM t GROUP BY k"),
  );
}

async function openTransaction(text: string) {
  const client = await admin.connect();
  onTestFinished(() => client.release(true));
  await client.query(`BEGIN ISOLATION LEVEL REPEATABLE READ; ${text}`);
  return client;
}

/** The mistake, the SQL that makes it, the new program, and part of its error. */
const SETUP_ERRORS: [string, string, Define, string, Partial<PostgresViewsOptions>?][] = [
  ["a missing input", "", copy({ from: "nope" }), "no table named nope. Create it"],
  [
    "an input with a capital",
    'CREATE TABLE "Order" ()',
    copy({ from: "Order" }),
    `name it '"Order"'`,
  ],
  [
    "an output with a capital",
    'CREATE TABLE "Sales" ()',
    copy({ to: "public.Sales" }),
    `name it '"Sales"'`,
  ],
  ["a missing output", "", copy({ to: "nope" }), "no output table named nope. Create it"],
  ["a missing column", "", copy({ columns: { di: "int" } }), "only the columns"],
  ["a wrong kind", "", copy({ columns: { id: "text" } }), 'Declare it as "int"'],
  ["an undeclared NULL", "", copy({ columns: { k: "text" } }), 'Declare it as "text?"'],
  ["a missing output column", "ALTER TABLE copy DROP v", copy(), "no column v in copy. Add it"],
  ["a wrong output type", "ALTER TABLE copy ALTER k TYPE int USING 0", copy(), "Change the table"],
  ["a violated constraint", "ALTER TABLE copy ALTER k SET NOT NULL", copy(), "Change the table"],
  ["a missing index", "", copy({ key: ["v"] }), "Run: CREATE UNIQUE INDEX"],
  ["a duplicate key", "", copy({ key: [] }), "Extend the key"],
  [
    "a foreign key",
    "ALTER TABLE copy ADD FOREIGN KEY (id) REFERENCES t",
    copy(),
    "DROP CONSTRAINT",
  ],
  ["an unlogged output", "ALTER TABLE copy SET UNLOGGED", copy(), "SET LOGGED"],
  ["an input as output", "", copy({ to: "t", overwrite: true }), "also an input"],
  ["its partition as output", "", copy({ to: "low", overwrite: true }), "also an input"],
  ["an output with heirs", "CREATE TABLE heir () INHERITS (copy)", copy(), "inherit"],
  ["another program's rows", "INSERT INTO copy VALUES (7)", copy(), "overwrite: true"],
  [
    "the output of other views",
    "",
    (views) => sums(views, true),
    'until the views "v"',
    { name: "other" },
  ],
  ["an unpublished table", "", copy({ from: "u" }), "Run: ALTER PUBLICATION"],
  [
    "a row filter",
    "CREATE PUBLICATION p FOR TABLE u WHERE (v > 0)",
    copy({ from: "u" }),
    "Publish the whole",
    { publication: "p" },
  ],
  [
    "a missing identity",
    "ALTER TABLE u REPLICA IDENTITY DEFAULT",
    copy({ from: "u" }),
    "IDENTITY FULL",
    { publication: "p" },
  ],
  ["no SELECT", "REVOKE SELECT ON t FROM app", copy(), "Run: GRANT SELECT"],
  ["no DELETE", "REVOKE DELETE ON copy FROM app", copy(), "Run: GRANT DELETE"],
  [
    "no TEMPORARY",
    "RESET ROLE; REVOKE TEMP ON DATABASE postgres FROM app, public",
    copy(),
    "Run: GRANT TEMPORARY",
  ],
  ["no REPLICATION", "RESET ROLE; ALTER ROLE app NOREPLICATION", copy(), "Run: ALTER ROLE"],
  [
    "no USAGE",
    "RESET ROLE; CREATE SCHEMA hidden",
    copy({ to: "hidden.copy" }),
    "schema hidden. Grant",
  ],
  [
    "no right to publish",
    "RESET ROLE; REVOKE CREATE ON DATABASE postgres FROM app",
    copy(),
    "Run: CREATE PUBLICATION",
    { publication: "by_admin" },
  ],
  [
    "no right to create the status table",
    "RESET ROLE; REVOKE CREATE ON SCHEMA public FROM app",
    copy(),
    "Run: CREATE TABLE",
    { statusTable: "s" },
  ],
  [
    "row security",
    "ALTER TABLE copy ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY",
    copy(),
    "BYPASSRLS",
  ],
  ["too much state", "", copy(), "LMDB", { maxStateBytes: 200 }],
];

/** The change, its SQL, and whether it takes a rebuild. */
const CHANGES: [string, string, boolean][] = [
  ["an added default", "ALTER TABLE t ADD extra int DEFAULT 7", false],
  ["maintenance", "CREATE INDEX ON t (v); ANALYZE t, sums", false],
  ["a move between partitions", "UPDATE t SET id = 15, k = NULL WHERE id = 1", false],
  ["emptied groups", "DELETE FROM t WHERE k IS DISTINCT FROM 'red'", false],
  ["a wider publication", "ALTER PUBLICATION v ADD TABLE u; UPDATE u SET v = 0", false],
  ["an added enum label", "ALTER TYPE color ADD VALUE 'grey' BEFORE 'red'", false],
  ["a changed default", "ALTER TABLE t ALTER v SET DEFAULT 3, ALTER k SET STATISTICS 9", false],
  ["a stricter column", "DELETE FROM t WHERE k IS NULL; ALTER TABLE t ALTER k SET NOT NULL", false],
  ["an added output column", "ALTER TABLE sums ADD note text DEFAULT ''", false],
  [
    "a new partition",
    `CREATE TABLE p PARTITION OF t DEFAULT; ${full("p")} INSERT INTO t TABLE u`,
    false,
  ],
  [
    "a partition that is filled and attached at once",
    `CREATE TABLE p (LIKE t); ${full("p")} INSERT INTO p TABLE u; ALTER TABLE t ATTACH PARTITION p DEFAULT`,
    true,
  ],
  [
    "a filled partition whose columns are altered after it is attached",
    `CREATE TABLE p (LIKE t); ${full("p")} INSERT INTO p TABLE u; ALTER TABLE t ATTACH PARTITION p DEFAULT;
      GRANT SELECT (id, k, v) ON p TO PUBLIC`,
    true,
  ],
  [
    "a new partition that is truncated",
    `CREATE TABLE p PARTITION OF t DEFAULT; ${full("p")} INSERT INTO t TABLE u; COMMIT; TRUNCATE p`,
    true,
  ],
  [
    "an enum label that is added, used and renamed",
    "ALTER TYPE color ADD VALUE 'grey'; COMMIT; UPDATE t SET k = 'grey'; ALTER TYPE color RENAME VALUE 'grey' TO 'gray'",
    true,
  ],
  [
    "swapped enum labels",
    "ALTER TYPE color RENAME VALUE 'red' TO 'x'; ALTER TYPE color RENAME VALUE 'blue' TO 'red'; ALTER TYPE color RENAME VALUE 'x' TO 'blue'",
    true,
  ],
  ["a rewrite", "ALTER TABLE t ALTER v TYPE int USING v * 100", true],
  ["a replaced column", "ALTER TABLE t DROP v, ADD v int NOT NULL DEFAULT 5", true],
  ["a truncation", "TRUNCATE t", true],
  ["a truncated partition", "TRUNCATE high", true],
  ["an attached partition", "ALTER TABLE t ATTACH PARTITION u DEFAULT", true],
  [
    "a short-lived partition",
    "CREATE TABLE p PARTITION OF t DEFAULT; INSERT INTO t TABLE u; DROP TABLE p",
    true,
  ],
  [
    "a partition that is changed while it is detached",
    `ALTER TABLE t DETACH PARTITION high; UPDATE high SET v = 0;
      ALTER TABLE t ATTACH PARTITION high FOR VALUES FROM (10) TO (20)`,
    true,
  ],
  ["a detached partition", "ALTER TABLE t DETACH PARTITION high", true],
  ["a renamed enum value", "ALTER TYPE color RENAME VALUE 'red' TO 'pink'", true],
  [
    "a swapped table",
    "ALTER PUBLICATION v ADD TABLE u; ALTER TABLE t RENAME TO old; ALTER TABLE u RENAME TO t",
    true,
  ],
  ["a dropped publication", "DROP PUBLICATION v", true],
  [
    "a gap in the publication",
    `ALTER PUBLICATION v DROP TABLE t; ${UPDATE}; ALTER PUBLICATION v ADD TABLE t`,
    true,
  ],
  ["a truncated output", "TRUNCATE sums", true],
  ["a damaged output", "UPDATE sums SET k = 'stray' WHERE k = 'red'", true],
  ["a restored status row", "UPDATE quorate_stream_views SET epoch = 1, lsn = 'FF/0'", true],
];

describe.skipIf(missing !== "")(`postgresViews without superuser rights${missing}`, () => {
  beforeAll(async () => {
    const formats = {
      TimeZone: "Asia/Kathmandu",
      DateStyle: "SQL,DMY",
      standard_conforming_strings: "off",
    };
    server = await startPostgres({
      wal_level: "logical",
      fsync: "off",
      autovacuum: "off",
      ...formats,
    });
    admin = connect("postgres", server.port);
    await sql("CREATE ROLE app LOGIN");
    vi.spyOn(process, "emitWarning").mockImplementation((text) => void warnings.push(String(text)));
  });
  afterAll(async () => {
    vi.restoreAllMocks();
    await admin.end();
    await server.stop();
  });
  beforeEach(async () => {
    warnings = [];
    await sql(SCHEMA);
  });

  it.for(SETUP_ERRORS)(
    "names the remedy for %s, and fences nobody",
    async ([, mistake, define, text, options]) => {
      const running = await live();
      await asApp(mistake);
      const message = await live(define, options).then(() => "it started", String);
      expect(message).toContain(text);
      await sql(UPDATE);
      await expectCurrent(running);
      expect(running.metrics().rebuilds).toBe(0);
      const remedy = message.split("Run: ")[1];
      if (remedy) await sql(remedy).then(() => live(define, options));
    },
  );

  it.for(CHANGES)("equals its query after %s", async ([, change, isRebuilt]) => {
    const run = await live();
    await asApp(`${change}; ${UPDATE}`);
    await expectCurrent(run);
    await sql(UPDATE);
    await expectCurrent(run);
    expect(run.metrics().rebuilds > 0).toBe(isRebuilt);
  });

  it("needs no rebuild for a longer varchar or for text, but one for a column that can become NULL", async () => {
    await asApp(`CREATE TABLE w (id int NOT NULL, k varchar(5), v int NOT NULL); ${full("w")}`);
    const run = await live(copy({ from: "w" }));
    for (const [id, type] of ["varchar(9)", "text"].entries()) {
      await sql(`ALTER TABLE w ALTER k TYPE ${type}; INSERT INTO w VALUES (${id}, 'longer', 1)`);
      await run.caughtUp();
    }
    expect(await rowsOf("TABLE copy")).toEqual(await rowsOf("TABLE w"));
    expect(warnings).toEqual([]);
    await sql("ALTER TABLE w ALTER v DROP NOT NULL");
    await expect.poll(() => warnings.join(), WAIT).toContain("it can be NULL");
  });

  it("takes a column as nullable until its NOT NULL is validated", async () => {
    const [{ server_version_num: version }] = await sql("SHOW server_version_num");
    const rule = version >= 180_000 ? "NOT NULL v" : "CHECK (v IS NOT NULL)";
    await asApp(`CREATE TABLE w (id int NOT NULL, k text, v int NOT NULL); ${full("w")}`);
    await live(copy({ from: "w" }));
    await sql(`ALTER TABLE w ALTER v DROP NOT NULL; ALTER TABLE w ADD ${rule} NOT VALID`);
    await expect.poll(() => warnings.join(), WAIT).toContain("it can be NULL");
  });

  describe("beside a migration", () => {
    const both: Define = (views) => {
      sums(views);
      copy({ from: "u" })(views);
    };
    const heldByViews = () =>
      sql(`SELECT relation::regclass::text FROM pg_locks JOIN pg_stat_activity USING (pid)
        WHERE usename = 'app' AND granted AND relation::regclass::text IN ('t', 'low', 'u', 'sums', 'copy')`);

    it.for([
      ["t", "u"],
      ["u", "t"],
      ["sums", "copy"],
      ["copy", "sums"],
    ])(
      "holds no table while it waits for a series that alters %s and then %s",
      async ([first, second]) => {
        await live(both).then((run) => run.stop());
        const run =
          first === "t" || first === "u" ? undefined : await live(both, { restart: noRestart });
        const migration = await openTransaction(
          `SET LOCAL deadlock_timeout = 1; ${UPDATE}; UPDATE u SET v = 0`,
        );
        const started = run ?? start(both, { restart: noRestart });
        for (let step = 0; step < 3; step++) {
          // Only for a start does the first transaction have something to wait for.
          if (!run && step === 0) await expect.poll(waiting, WAIT).toHaveLength(1);
          await migration.query(`COMMIT; BEGIN; SET LOCAL deadlock_timeout = 1; LOCK ${first}`);
          if (run) await sql(`${UPDATE}; UPDATE u SET v = v + 1`);
          const isIdle = async () =>
            (await waiting()).length > 0 || (!run && started.metrics().isLive);
          await expect.poll(isIdle, WAIT).toBe(true);
          if ((await waiting()).length > 0) await expect.poll(heldByViews, WAIT).toEqual([]);
          await migration.query(`LOCK ${second}`);
        }
        await migration.query("COMMIT");
        await expectCurrent(started);
      },
    );

    it.for([
      ["reads", "WHERE (true)", "ALTER TABLE t ADD note text"],
      ["reads", "WHERE (true)", "CREATE INDEX CONCURRENTLY ON low (v)"],
      ["rebuilds an output", "ANALYZE pg_temp", "ALTER TABLE sums ADD note text"],
      ["updates an output", "s.weight = -1", "ALTER TABLE sums ADD note text"],
    ] as const)(
      "gives way while it %s (%s) to %s, and that is not a failure",
      async ([, text, migration]) => {
        const relay = await startRelay(() => server.port);
        relay.hangAt = text;
        const run = start(sums, { restart: noRestart }, relay.port);
        if (text.includes("weight")) await run.caughtUp().then(() => sql(UPDATE));
        await expect.poll(() => relay.hangAt, WAIT).toBeUndefined();
        await sql(migration);
        await expectCurrent(run);
        expect(warnings).toEqual([expect.stringContaining("gave way to the server process")]);
      },
    );

    it("does not give way to an index build on another table", async () => {
      const relay = await startRelay(() => server.port);
      relay.hangAt = "WHERE (true)";
      let isIndexWaiting = false;
      const clock = timingOutWhile(() => isIndexWaiting && warnings.length === 0);
      start(sums, {}, relay.port, clock);
      await expect.poll(() => relay.hangAt, WAIT).toBeUndefined();
      const index = sql("CREATE INDEX CONCURRENTLY ON u (v)");
      await expect.poll(waiting, WAIT).toHaveLength(1);
      isIndexWaiting = true;
      await expect.poll(() => warnings, WAIT).toEqual([expect.stringContaining("did not respond")]);
      await sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'");
      await index;
    });

    it("finishes a rebuild after maxGiveWayMs, although a lock interrupts every one", async () => {
      const relay = await startRelay(() => server.port);
      relay.hangAt = "WHERE (true)";
      let isLockWaiting = false;
      const clock = timingOutWhile(() => isLockWaiting && warnings.length < 2);
      const run = start(sums, { maxGiveWayMs: 1 }, relay.port, clock);
      await expect.poll(() => relay.hangAt, WAIT).toBeUndefined();
      relay.hangAt = "WHERE (true)";
      await sql("BEGIN; LOCK t; COMMIT");
      await expect.poll(() => relay.hangAt, WAIT).toBeUndefined();
      const locking = sql("BEGIN; LOCK t; COMMIT");
      await expect.poll(waiting, WAIT).toHaveLength(1);
      isLockWaiting = true;
      await expect
        .poll(() => warnings.slice(0, 2), WAIT)
        .toEqual([
          expect.stringContaining("will block"),
          expect.stringContaining("did not respond"),
        ]);
      await sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'");
      await locking;
      await expectCurrent(run);
    });

    it("is the one that ends a deadlock over rows of its output", async () => {
      // The views must act before the default deadlock_timeout of 1 s. That is measured by their
      // timers, because a busy machine could let the server be first.
      await sql("ALTER ROLE app SET deadlock_timeout = '1min'");
      onTestFinished(async () => void (await sql("ALTER ROLE app RESET deadlock_timeout")));
      let isWriteWaiting = false;
      const setTimer: Clock["setTimer"] = (delayMs, fire) =>
        systemClock.setTimer(delayMs, () => {
          if (delayMs < 1_000 || !isWriteWaiting || warnings.length > 0) fire();
        });
      const run = await live(sums, { restart: noRestart }, server.port, {
        ...systemClock,
        setTimer,
      });
      const application = await openTransaction(
        "SET LOCAL deadlock_timeout = '1min'; SELECT FROM sums WHERE k = 'red' FOR UPDATE",
      );
      await sql(UPDATE);
      await expect.poll(waiting, WAIT).toHaveLength(1);
      isWriteWaiting = true;
      await application.query("SELECT FROM quorate_stream_views FOR UPDATE; COMMIT");
      await expectCurrent(run);
    });
  });

  it("rebuilds after a bulk update that exceeds the state limit, and after a row that was corrected", async () => {
    await sql("INSERT INTO u SELECT generate_series(100, 299), NULL, 0");
    const define: Define = (views) => {
      const view = views.table("u", COLUMNS).filter(({ v }) => "x".repeat(v) !== "y");
      views.keep("copy", view, { key: ["id"] });
    };
    const run = await live(define, { maxStateBytes: 70_000 });
    for (const change of [
      "UPDATE u SET v = v + 1",
      "UPDATE u SET v = -1 WHERE id = 21; UPDATE u SET v = 7 WHERE id = 21",
    ]) {
      await sql(change);
      await run.caughtUp();
      expect(await rowsOf("TABLE copy")).toEqual(await rowsOf("TABLE u"));
    }
    expect(run.metrics().rebuilds).toBe(2);
    await sql("UPDATE u SET v = -1 WHERE id = 21");
    await expect(run.done).rejects.toMatchObject({ code: "record-failed" });
  });

  it.for(["SELECT pg_backend_pid()", "WHERE (true)"])(
    "lets the later release win over one that was held up at %j",
    async (text) => {
      const relay = await startRelay(() => server.port);
      relay.hangAt = text;
      const clock = timingOutWhile(() => relay.hangAt === undefined && warnings.length === 0);
      const earlier = start(sums, {}, relay.port, clock);
      await expect.poll(() => relay.hangAt, WAIT).toBeUndefined();
      const later = await live();
      await expect(earlier.caughtUp()).rejects.toMatchObject({ code: "fenced" });
      await sql(UPDATE);
      await expectCurrent(later);
    },
  );

  it.for([
    ["a clock that was ahead", "(extract(epoch FROM now())::int8 + 9999) * 1000000"],
    ["version 0.1.0 during its rebuild", "(extract(epoch FROM now()) * 1000)::int8 * 1000 - 1"],
  ])("takes over from the epoch of %s", async ([, epoch]) => {
    await live().then((run) => run.stop());
    const blocker = await openTransaction(UPDATE);
    const run = start();
    await expect.poll(waiting, WAIT).toHaveLength(1);
    await sql(`UPDATE quorate_stream_views SET epoch = ${epoch}`);
    await blocker.query("COMMIT");
    await expectCurrent(run);
  });

  it("names an output that a release no longer keeps, and lets a later one keep it again", async () => {
    const both: Define = (views) => {
      sums(views);
      copy({ from: "u" })(views);
    };
    await live(both);
    await live();
    await live(both);
    expect(warnings).toEqual([expect.stringContaining("no longer keep copy")]);
  });

  it("keeps the output while a column is missing, and continues when it is back", async () => {
    const run = await live();
    const before = await rowsOf("TABLE sums");
    await sql(`${UPDATE}; ALTER TABLE t RENAME v TO w`);
    await expect.poll(() => warnings.join(), WAIT).toContain("only the columns");
    expect([run.metrics().isLive, await rowsOf("TABLE sums")]).toEqual([false, before]);
    await sql("ALTER TABLE t RENAME w TO v");
    await expectCurrent(run);
  });

  it("takes over by writing only the rows that differ, unseen by an older snapshot", async () => {
    const old = await live();
    await sql("UPDATE sums SET v = 0 WHERE k = 'red'");
    const untouched = "SELECT xmin, k FROM sums WHERE k IS DISTINCT FROM 'red'";
    const before = await rowsOf(untouched);
    const reader = await openTransaction("SELECT 1");
    await expectCurrent(start());
    await expect(old.caughtUp()).rejects.toMatchObject({ code: "fenced" });
    expect(await rowsOf(untouched)).toEqual(before);
    expect((await reader.query("TABLE sums")).rowCount).toBe(3);
  });

  it("replaces another program's rows when told to, and then owns the table", async () => {
    await sql("INSERT INTO copy VALUES (7)");
    await live(copy({ overwrite: true }));
    await live(copy());
    expect(await rowsOf("TABLE copy")).toEqual(await rowsOf("TABLE t"));
  });

  it("writes half of a surrogate pair, and JSON into a domain", async () => {
    await asApp("CREATE DOMAIN doc AS jsonb; ALTER TABLE copy ADD doc doc");
    await live((views) => {
      const view = views.table("u", COLUMNS).select(({ id }) => ({ id, k: "😀"[0], doc: "[1]" }));
      views.keep("copy", view, { key: ["id"] });
    });
    expect(await sql("SELECT k, doc FROM copy")).toEqual([{ k: "\uFFFD", doc: [1] }]);
  });

  it("keeps odd names and values exactly", async () => {
    const odd = `a"b'c\\; $1 $$ $& %s é`;
    const [name, from, to] = [odd, `in ${odd}`, `out ${odd}`].map(pg.escapeIdentifier) as [
      string,
      string,
      string,
    ];
    await asApp(`CREATE TABLE ${from} (${name} text UNIQUE NULLS NOT DISTINCT, weight int8, s numeric,
        t timestamptz, c0 date, key float8, found jsonb, big text);
      CREATE TABLE ${to} (LIKE ${from} INCLUDING ALL); ALTER TABLE ${from} ALTER big SET STORAGE EXTERNAL; ${full(from)}`);
    const insert = `INSERT INTO ${from} SELECT x, 9223372036854775807, 1e-30, '2030-01-02 00:00:00.000001',
      '2030-01-02', 0.1::float8 + 0.2, to_jsonb(x), repeat('x', 200000) FROM unnest($1::text[]) x`;
    await admin.query(insert, [[odd, null, "", "NULL", "\\u0000", "\n\t😀", "'); --"]]);
    const columns = {
      [odd]: "text?",
      weight: "bigint?",
      s: "numeric?",
      t: "timestamp?",
      c0: "date?",
      key: "float?",
      found: "text?",
      big: "text?",
    } as const;
    const run = await live(copy({ from, to, columns, key: [odd] }));
    for (const change of ["s = s", "key = 'NaN', c0 = 'infinity'", `${name} = ${name} || '?'`]) {
      await sql(`UPDATE ${from} SET ${change}`);
      await run.caughtUp();
      expect(await rowsOf(`TABLE ${to}`)).toEqual(await rowsOf(`TABLE ${from}`));
    }
    expect(run.metrics().rebuilds).toBe(0);
  });

  it("stops at the state limit with its last output, and leaves no slot", async () => {
    const run = await live(copy({ from: "u" }), { maxStateBytes: 10_000 });
    await sql("INSERT INTO u SELECT generate_series(100, 999), NULL, 0");
    await expect(run.done).rejects.toMatchObject({ code: "state-failed" });
    expect(await sql("TABLE copy")).toHaveLength(1);
    await expect.poll(slots, WAIT).toEqual([]);
  });

  it("leaves nothing on the server when it stops while connecting, starting or writing", async () => {
    await start().stop();
    const writing = await live();
    await openTransaction("UPDATE sums SET v = 0");
    await sql(UPDATE);
    const starting = start();
    await expect.poll(() => warnings.join(), WAIT).toContain("open transaction");
    await Promise.all([writing.stop(), starting.stop()]);
    await expect.poll(slots, WAIT).toEqual([]);
    await expect.poll(waiting, WAIT).toEqual([]);
  });

  it("writes only heartbeats while no output changes, which tell its freshness", async () => {
    const run = await live(sums, { heartbeatMs: 3_600_000 });
    const nextId = () => sql("SELECT pg_snapshot_xmax(pg_current_snapshot())");
    await sql("UPDATE t SET id = id + 2");
    const before = await nextId();
    for (let polls = 0; polls < 5; polls++) await run.caughtUp();
    expect(await nextId()).toEqual(before);
    expect(run.metrics()).toMatchObject({ isLive: true, commits: 1, changes: 8, rebuilds: 0 });
    await live(sums, { heartbeatMs: 1 });
    const [{ now }] = await sql("SELECT extract(epoch FROM now()) AS now");
    const fresh = `SELECT FROM quorate_stream_views WHERE as_of BETWEEN to_timestamp(${now}) AND now()`;
    await expect.poll(() => sql(fresh), WAIT).toHaveLength(1);
  });

  it.for([
    ["a truncation", "TRUNCATE t"],
    ["a rewrite", "ALTER TABLE t ALTER v TYPE int USING -v"],
    ["a failed write", "ALTER TABLE copy ADD CHECK (v < 9); UPDATE t SET v = 9 WHERE id = 2"],
    ["a disconnection", "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots"],
  ] as const)("frees its state after %s", async ([, fault]) => {
    let first: WeakRef<object> | undefined;
    const define: Define = (views) => {
      const t = views.table("t", COLUMNS);
      const joined = t.join(t, { id: "id" }, (row) => {
        if (row.id === 0) first ??= new WeakRef(row);
        return { ...row };
      });
      views.keep("copy", joined, { key: ["id"] });
    };
    await sql("INSERT INTO t VALUES (0, NULL, 0)");
    const run = await live(define, { restart: fixedDelay({ delayMs: 3_600_000 }) });
    const isKept = () => {
      collectGarbage();
      return first?.deref() !== undefined;
    };
    expect(isKept()).toBe(true);
    await sql(`${fault}; ${UPDATE} WHERE id = 1`);
    await expect.poll(() => run.metrics(), WAIT).toMatchObject({ rebuilds: 1, stateBytes: 0 });
    await expect.poll(isKept, { ...WAIT, interval: 200 }).toBe(false);
  });

  it.for(["BEGIN", "COMMIT\0", "WHERE (true)"])(
    "recovers when one connection hangs at %j",
    async (text) => {
      const relay = await startRelay(() => server.port);
      // The server also needs the short timeout, to end the transaction of the hung connection.
      const clock = timingOutWhile(() => relay.isHanging === true, 700);
      const run = await live(sums, { timeoutMs: 700 }, relay.port, clock);
      relay.hangAt = text;
      await sql(text === "WHERE (true)" ? "TRUNCATE high" : UPDATE); // Only a snapshot sends that.
      await expectCurrent(run);
      expect(relay.hangAt).toBeUndefined();
    },
  );

  it("takes over from a run that went silent in the middle of a statement", async () => {
    const relay = await startRelay(() => server.port);
    const clock = timingOutWhile(() => false, 700);
    const old = await live(sums, { timeoutMs: 700 }, relay.port, clock);
    relay.hangAt = '"weight":';
    await sql(UPDATE);
    await expect.poll(() => relay.hangAt, WAIT).toBeUndefined();
    await old.stop();
    await expectCurrent(start());
  });

  it("lets a write take longer than timeoutMs, and reports the lag", async () => {
    let isWriteWaiting = false;
    const clock = timingOutWhile(() => isWriteWaiting, 2_000);
    const run = await live(sums, { timeoutMs: 2_000 }, server.port, clock);
    const blocker = await openTransaction("LOCK sums IN SHARE MODE");
    await sql(UPDATE);
    await expect.poll(waiting, WAIT).toHaveLength(1);
    isWriteWaiting = true;
    const { rebuilds, lagMs } = run.metrics();
    await expect.poll(() => run.metrics().lagMs, WAIT).toBeGreaterThan(lagMs + 2_500);
    isWriteWaiting = false;
    await blocker.query("COMMIT");
    await expectCurrent(run);
    expect(run.metrics().rebuilds).toBe(rebuilds);
  });
});
