/** The servers and the helpers of the `mysqlUndo` tests. */
import { noMariadb, noMysql, type StartedServer, startMariadb, startMysql } from "@quorate/servers";
import mysql2 from "mysql2/promise";
import type { Pool, PoolOptions, RowDataPacket } from "mysql2/promise";
import { mysqlUndo, type MysqlUndo } from "../src/index.ts";

/** With a binary log, MariaDB's XA is unreliable, so undo is the only choice. */
const BINARY_LOG = { "log-bin": "log", "sync-binlog": 1, "server-id": 1 };

export const SERVERS = [
  {
    name: "MariaDB",
    missing: noMariadb,
    start: () => startMariadb({ "plugin-load-add": "metadata_lock_info", ...BINARY_LOG }),
  },
  { name: "MySQL", missing: noMysql, start: () => startMysql(BINARY_LOG) },
];

export function quoted(name: string): string {
  return `\`${name.replaceAll("`", "``")}\``;
}

/** A database with a `mysqlUndo` participant. */
export class Database {
  readonly name: string;
  readonly pool: Pool;
  readonly undo: MysqlUndo<Pool["query"], Pool["execute"]>;

  /** Connects to an existing database, as root unless `options` names a user. */
  constructor({ port }: Pick<StartedServer, "port">, name: string, options: PoolOptions = {}) {
    this.name = name;
    this.pool = mysql2.createPool({
      host: "127.0.0.1",
      port,
      user: "root",
      database: name,
      ...options,
    });
    this.undo = mysqlUndo(this.pool);
  }

  /** Runs statements on one connection outside any branch. Its session settings are discarded. */
  async run(...statements: readonly string[]): Promise<void> {
    const connection = await this.pool.getConnection();
    try {
      for (const sql of statements) await connection.query(sql);
    } finally {
      connection.destroy();
    }
  }

  async guard(...tables: readonly string[]): Promise<void> {
    for (const table of tables) await this.undo.guard(table);
  }

  /** Runs statements in a branch and prepares it, which commits them. */
  async prepare(name: string, ...statements: readonly string[]): Promise<void> {
    const branch = await this.undo.begin(name);
    const handle = this.undo.handle((work) => work(branch));
    try {
      for (const sql of statements) await handle.query(sql);
      await branch.prepare();
    } finally {
      await branch.rollback();
    }
  }

  abort(name: string): Promise<void> {
    return this.undo.finish(name, "abort");
  }

  async rows(sql: string): Promise<readonly unknown[][]> {
    const [rows] = await this.pool.query<RowDataPacket[][]>({ sql, rowsAsArray: true });
    return rows;
  }

  /** Returns the bytes of all rows as the server sends them, sorted. */
  async dump(...sources: readonly string[]): Promise<readonly string[]> {
    const typeCast = (field: { buffer(): Buffer | null }) => field.buffer()?.toString("hex") ?? "-";
    const lines: string[] = [];
    for (const source of sources) {
      const sql = source.startsWith("select ") ? source : `select * from ${quoted(source)}`;
      const [rows] = await this.pool.query<RowDataPacket[][]>({ sql, typeCast, rowsAsArray: true });
      lines.push(...rows.map((row) => `${source.slice(-9)} ${JSON.stringify(row)}`));
    }
    return lines.toSorted();
  }

  async ownTables(): Promise<readonly string[]> {
    return (await this.rows("show tables like 'quorate%'")).map(([name]) => String(name));
  }

  /** Returns the package's tables that hold a lock, an undo record or an image. */
  async leftovers(): Promise<readonly string[]> {
    const found: string[] = [];
    for (const table of await this.ownTables()) {
      if (table === "quorate_decisions") continue;
      const where = table === "quorate_actions" ? "where action is not null" : "";
      if ((await this.rows(`select 1 from ${quoted(table)} ${where}`)).length > 0)
        found.push(table);
    }
    return found;
  }
}
