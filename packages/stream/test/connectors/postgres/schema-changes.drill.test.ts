import { isDeepStrictEqual } from "node:util";
import { seededRandom } from "@quorate/runtime";
import { type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { dropPostgresSlot, postgresChanges } from "../../../src/postgres.ts";
import { missing } from "./server.ts";
import { TestReader } from "./test-reader.ts";

/** `QUORATE_SEED` selects another order of the commands, and other writes. */
const SEED = process.env["QUORATE_SEED"] ?? "schema";

/** In `sql`, `#` is the number of the step, and `@` is a column that a step may have added. */
interface Command {
  readonly sql: string;
  /** Only a generated column may warn. Without either report, the source must continue silently. */
  readonly may?: "warn" | "lose";
  /** Undoes it before the tables are read again. */
  readonly repair?: string;
}

const full = (table: string) => `ALTER TABLE ${table} REPLICA IDENTITY FULL`;
const PARTITION = "TABLE p# PARTITION OF t FOR VALUES IN (#)";
const FILL = "INSERT INTO t (id, part, n) VALUES (-#, #, 1)";

const COMMANDS: readonly Command[] = [
  { sql: "ALTER TABLE t ADD c# int" },
  { sql: "ALTER TABLE t ADD c# int DEFAULT NULL" },
  { sql: "ALTER TABLE t ADD c# int; ALTER TABLE t ALTER c# SET DEFAULT 3" },
  { sql: "ALTER TABLE t ADD c# int NOT NULL DEFAULT 7" },
  { sql: "ALTER TABLE t ADD c# int DEFAULT 7; ALTER TABLE t ALTER c# DROP DEFAULT" },
  { sql: "ALTER TABLE t ADD c# int DEFAULT 7; VACUUM FULL t" },
  { sql: "ALTER TABLE t ADD c# int DEFAULT random() * 9" },
  { sql: "ALTER TABLE t ADD c# serial" },
  { sql: "CREATE DOMAIN d# int DEFAULT 1; ALTER TABLE t ADD c# d#" },
  {
    sql: "ALTER TABLE t ADD g int GENERATED ALWAYS AS (id) STORED",
    may: "warn",
    repair: "ALTER TABLE t DROP g",
  },
  { sql: "ALTER TABLE t ALTER @ SET DEFAULT #" },
  { sql: "ALTER TABLE t RENAME @ TO c#", may: "lose" },
  { sql: "ALTER TABLE t DROP @, ADD c# int", may: "lose" },
  { sql: "ALTER TABLE t DROP @, ADD @ int DEFAULT #", may: "lose" },
  { sql: "ALTER TABLE t ALTER n TYPE int USING n + 1", may: "lose" },
  { sql: "ALTER TABLE t ALTER @ TYPE numeric", may: "lose" },
  { sql: "ALTER TABLE t ALTER n TYPE int USING n + 1, ALTER n SET DEFAULT #" },
  { sql: "ALTER TABLE t ADD c# serial, ALTER n SET DEFAULT #" },
  { sql: "CREATE INDEX ON t (n); ANALYZE t" },
  { sql: "VACUUM FULL t" },
  {
    sql: "ALTER TABLE t RENAME n TO m; UPDATE t SET m = 0; ALTER TABLE t RENAME m TO n",
    may: "lose",
  },
  { sql: "TRUNCATE t CASCADE" },
  { sql: "TRUNCATE child, t" },
  { sql: "ANALYZE t, child; TRUNCATE t, child" },
  { sql: "TRUNCATE child" },
  { sql: "ALTER TABLE t REPLICA IDENTITY DEFAULT", may: "lose", repair: full("t") },
  { sql: "ALTER PUBLICATION s SET (publish_via_partition_root)" },
  { sql: "CREATE PUBLICATION other FOR TABLE t; DROP PUBLICATION other" },
  { sql: "ALTER PUBLICATION s SET (publish = 'insert')", may: "lose" },
  { sql: "DROP PUBLICATION s; CREATE PUBLICATION s", may: "lose" },
];
const PARTITION_COMMANDS: readonly Command[] = [
  { sql: `BEGIN; CREATE ${PARTITION}; ${full("p#")}; COMMIT; ${FILL}` },
  {
    sql: `BEGIN; CREATE ${PARTITION}; ${FILL}; ${full("p#")}; COMMIT; UPDATE p# SET n = 2; DELETE FROM p#`,
  },
  { sql: `CREATE ${PARTITION}; ${FILL}; DELETE FROM p#`, may: "lose", repair: full("p#") },
  {
    sql: `CREATE UNLOGGED ${PARTITION}; ${full("p#")}; ${FILL}`,
    may: "lose",
    repair: "ALTER TABLE p# SET LOGGED",
  },
  { sql: "ALTER TABLE odd SET UNLOGGED", may: "lose", repair: "ALTER TABLE odd SET LOGGED" },
  { sql: "TRUNCATE odd", may: "lose" },
  { sql: "VACUUM FULL odd" },
  {
    sql:
      "ALTER TABLE t DETACH PARTITION odd; CREATE TABLE p# PARTITION OF t FOR VALUES IN (1); " +
      full("p#"),
    may: "lose",
    repair: "DROP TABLE odd; ALTER TABLE p# RENAME TO odd",
  },
  {
    sql: `DROP TABLE odd; CREATE TABLE odd PARTITION OF t FOR VALUES IN (1); ${full("odd")}`,
    may: "lose",
  },
  {
    sql: `CREATE TABLE p# (LIKE t INCLUDING DEFAULTS); ${full("p#")};
      INSERT INTO p# (id, part, n) VALUES (-#, #, 1); ALTER TABLE t ATTACH PARTITION p# FOR VALUES IN (#)`,
    may: "lose",
  },
];
const PARENT = "CREATE TABLE parent (LIKE t) PARTITION BY RANGE (id); " + full("parent");
const ATTACH = "ALTER TABLE parent ATTACH PARTITION t DEFAULT";
const DETACH = "ALTER TABLE parent DETACH PARTITION t; DROP TABLE parent";
/** In a publication of all tables or of the schema, these publish the new table too. */
const PLAIN_COMMANDS: readonly Command[] = [
  { sql: `${PARENT}; ${ATTACH}`, may: "lose", repair: DETACH },
  { sql: `${PARENT}; ${ATTACH}; UPDATE t SET n = n + 1; ${DETACH}`, may: "lose" },
  {
    sql:
      "CREATE TABLE heir () INHERITS (t); INSERT INTO heir (id, part, n) VALUES (-1, 0, 1); " +
      full("heir"),
    may: "lose",
    repair: "DROP TABLE heir",
  },
];
const TABLE_LIST_COMMANDS: readonly Command[] = [
  { sql: `${PARENT}; ${ATTACH}`, repair: DETACH },
  {
    sql: `${PARENT}; ${ATTACH}; ALTER PUBLICATION s ADD TABLE parent`,
    may: "lose",
    repair: DETACH,
  },
  { sql: "ALTER PUBLICATION s SET TABLE t, child" },
  { sql: "ALTER PUBLICATION s SET TABLE t WHERE (id > 3)", may: "lose" },
  {
    sql: "ALTER PUBLICATION s DROP TABLE t; DELETE FROM t; ALTER PUBLICATION s ADD TABLE t",
    may: "lose",
  },
];

const TABLE = "CREATE TABLE t (id int, part int, n int, c0 int, PRIMARY KEY (id, part))";
const LAYOUTS = {
  plain: `${TABLE}; ALTER TABLE child ADD FOREIGN KEY (id, part) REFERENCES t`,
  partitioned: `${TABLE} PARTITION BY LIST (part); CREATE TABLE even PARTITION OF t FOR VALUES IN (0);
    CREATE TABLE odd PARTITION OF t FOR VALUES IN (1); ${full("even")}; ${full("odd")}`,
};

type Row = Record<string, unknown>;
/** A row that precedes a column without a default does not have it, which stands for NULL. */
const withoutNulls = (row: Row) =>
  Object.fromEntries(Object.entries(row).filter(([, value]) => value !== null));

/** A copy of the table `t` that follows its changes. */
class Copy {
  readonly #rows = new Map<unknown, Row>();
  readonly #pool: pg.Pool;
  #reader: TestReader | undefined;
  #position: unknown;

  constructor(pool: pg.Pool) {
    this.#pool = pool;
  }

  /** Catches up, and returns `equal`, `different` or the code of the failure. */
  async compare(): Promise<string> {
    const source = postgresChanges(this.#pool, { slot: "s", tables: ["t"], pollMs: 20 });
    this.#reader ??= new TestReader(source, this.#position);
    try {
      for (const { op, row } of await this.#reader.all()) {
        if (op === "truncate") this.#rows.clear();
        else if (op === "delete") this.#rows.delete(row["id"]);
        else this.#rows.set(row["id"], withoutNulls(row));
      }
    } catch (error) {
      const { code } = error as { code: string };
      if (code !== "unavailable" || this.#position === this.#reader.position) return code;
      // A run would restart.
      await this.stop();
      return this.compare();
    }
    await this.#reader.checkpoint();
    const { rows } = await this.#pool.query<Row>("TABLE t");
    const expected = new Map(rows.map((row) => [row["id"], withoutNulls(row)]));
    return isDeepStrictEqual(this.#rows, expected) ? "equal" : "different";
  }

  async stop(): Promise<void> {
    if (this.#reader) this.#position = await this.#reader.close();
    this.#reader = undefined;
  }

  async clear(): Promise<void> {
    await this.stop();
    await dropPostgresSlot(this.#pool, "s");
    this.#position = undefined;
    this.#rows.clear();
  }
}

function isJustified({ may, repair }: Command, outcome: string, hasWarned: boolean): boolean {
  if (outcome === "equal") return !hasWarned || may !== undefined;
  if (outcome === "different") return hasWarned && may === "warn";
  if (outcome === "invalid-option") return repair !== undefined;
  return outcome === "position-lost" && may === "lose";
}

describe.skipIf(missing !== "")(`postgresChanges under generated schema changes${missing}`, () => {
  let server: StartedServer;
  let pool: pg.Pool;
  let parameters = "publish_via_partition_root";

  beforeAll(async () => {
    server = await startPostgres({ wal_level: "logical", fsync: "off", autovacuum: "off" });
    pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres", max: 1 });
    pool.on("error", () => {});
    const { rows } = await pool.query("SHOW server_version_num");
    if (rows[0].server_version_num >= 180_000) parameters += ", publish_generated_columns = stored";
  }, 60_000);
  afterAll(async () => {
    await pool.end();
    await server.stop();
  });

  it.each([
    ["plain", "ALL TABLES"],
    ["plain", "TABLES IN SCHEMA public"],
    ["partitioned", "TABLE t"],
  ] as const)(
    "equals SQL or truthfully reports why not: a %s table, published FOR %s",
    async (layout, scope) => {
      const random = seededRandom(`${SEED} ${layout} ${scope}`);
      const pick = (count: number) => Math.floor(random.next() * count);
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const copy = new Copy(pool);
      onTestFinished(() => copy.clear());
      const write = () =>
        pool.query(`INSERT INTO t (id, part, n)
            SELECT id, id % 2, 0 FROM generate_series(0, 9) id ON CONFLICT DO NOTHING;
          UPDATE t SET n = n + 1 WHERE id % 5 = ${pick(5)}; DELETE FROM t WHERE id = ${pick(10)}`);
      const startOver = async () => {
        await copy.clear();
        await pool.query(
          `DROP PUBLICATION IF EXISTS s; CREATE PUBLICATION s FOR ${scope} WITH (${parameters})`,
        );
        await write();
        expect(await copy.compare()).toBe("equal");
        warn.mockClear();
      };
      await pool.query(`DROP SCHEMA public CASCADE; CREATE SCHEMA public;
        CREATE TABLE child (id int, part int, note text, PRIMARY KEY (id, part));
        ${LAYOUTS[layout]}; ${full("t")}`);
      await startOver();

      const commands = [
        ...COMMANDS,
        ...(layout === "partitioned" ? PARTITION_COMMANDS : PLAIN_COMMANDS),
        ...(scope === "TABLE t" ? TABLE_LIST_COMMANDS : []),
      ].flatMap((command) => [false, true].map((isStopped) => ({ ...command, isStopped })));
      const faults: string[] = [];
      for (let step = 2; commands.length > 0; step++) {
        const command = commands.splice(pick(commands.length), 1)[0]!;
        const columns = (await pool.query("TABLE t")).fields.slice(3);
        const { name } = columns[pick(columns.length)]!;
        const run = async (sql = "") => {
          for (const text of sql.replaceAll("#", String(step)).replaceAll("@", name).split(";"))
            await pool.query(text);
        };
        if (command.isStopped) await copy.stop();
        if (pick(2) === 0) await write();
        await run(command.sql);
        await write();
        const outcome = await copy.compare();
        const warnings = JSON.stringify(warn.mock.calls);
        const hasWarned = /may be outdated|have the (generated )?column/.test(warnings);
        if (!isJustified(command, outcome, hasWarned))
          faults.push(`${outcome} after ${command.sql} ${warnings}`);
        await run(command.repair);
        if (outcome !== "equal" || warnings || command.repair) await startOver();
      }
      expect(faults).toEqual([]);
    },
    300_000,
  );
});
