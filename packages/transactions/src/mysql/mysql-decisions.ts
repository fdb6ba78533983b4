import type { Decisions } from "../decisions.ts";
import { insertDecision } from "../sql/insert-decision.ts";
import { TransactionsError } from "../transactions-error.ts";
import { check } from "./check.ts";
import { MysqlBranch } from "./mysql-branch.ts";
import {
  errorNumberOf,
  isInTransaction,
  type MysqlConnection,
  type MysqlPool,
  NO_LIMIT,
  NOW_MS,
  requirePool,
  rowsOf,
} from "./mysql-client.ts";
import { connectionsOf, withConnection } from "./mysql-connections.ts";
import { deleteOld, ensureSchema, rangeOf, requirePrivileges } from "./mysql-tables.ts";

const TABLE = "quorate_decisions";
const MAX_KEY_BYTES = 700;
const DUPLICATE_KEY = 1062;
/** Space in a packet for the rest of an INSERT, per row: the key, escaped, and the SQL. */
const ROW_OVERHEAD_BYTES = 2 * MAX_KEY_BYTES + 600;

/**
 * The SQL that creates the table of `mysqlDecisions`, for your own migrations. Keys are binary
 * because MySQL compares text without regard to case.
 */
export const MYSQL_DECISIONS_TABLE: string = `create table if not exists quorate_decisions (
  name varbinary(${MAX_KEY_BYTES}) primary key,
  decision longtext character set utf8mb4 not null,
  decided_ms bigint not null
) engine = InnoDB`;

/**
 * Stores decisions in the table `quorate_decisions` of a MySQL or MariaDB database. A participant
 * on the same pool commits together with the decision, which saves disk writes.
 *
 * @throws {TransactionsError} `invalid-option` unless `pool` is a pool of `mysql2/promise`.
 */
export function mysqlDecisions(pool: MysqlPool): Decisions {
  requirePool(pool, "mysqlDecisions()");
  const table = (): string => connectionsOf(pool).table(TABLE);
  const control = <T>(work: (connection: MysqlConnection) => Promise<T>): Promise<T> =>
    withConnection(pool, "control", work, isDuplicate);
  let maxPacketBytes = Infinity;

  /** @param sql Called once connected, when the table's database is known. */
  const write = (sql: () => string, values: readonly string[]): Promise<void> =>
    control(async (connection) => {
      const [header] = await connection.query(sql(), values);
      if (!isInTransaction(header)) return;
      // The connection is closed, which rolls the write back.
      throw new TransactionsError(
        "unsuitable",
        "a connection was returned to the pool in a transaction or with autocommit off",
      );
    });

  const find: Decisions["find"] = async (keys) => {
    if (keys.length === 0) return undefined;
    // As bytes, so that the connection's character set cannot change the value.
    const [row] = await control((connection) =>
      rowsOf(
        connection,
        `select cast(decision as binary) as decision from ${table()}
         where name in (?) order by field(name, ?) limit 1`,
        [keys, keys],
      ),
    );
    return row && String(row["decision"]);
  };

  /** An INSERT waits for a concurrent writer of its key, so a duplicate is visible if it exists. */
  const findEarlier = async (keys: readonly string[], error: unknown) => {
    if (!isDuplicate(error)) throw error;
    return find(keys);
  };

  const prune = (prefix: string, olderThanMs: number, except: readonly string[] = []) => {
    const isOld = `decided_ms < ${NOW_MS} - ${Math.min(olderThanMs, Number.MAX_SAFE_INTEGER)}`;
    return deleteOld(pool, { table: TABLE, key: "name", prefix, isOld, except });
  };

  return {
    start: () =>
      control(async (connection) => {
        await check(connection);
        await ensureSchema(connection, [{ name: TABLE, sql: MYSQL_DECISIONS_TABLE }]);
        await requirePrivileges(connection, TABLE, "decision", ["select", "insert", "delete"]);
        await checkColumns(connection);
        const [row] = await rowsOf(connection, "select @@max_allowed_packet as bytes");
        maxPacketBytes = Number(row?.["bytes"]);
      }),
    find,
    decide: async (keys, decision) => {
      const { sql, values } = rowsFor(keys, decision, maxPacketBytes);
      return insertDecision(decision, {
        insert: () => write(() => `insert into ${table()} ${sql}`, values),
        findEarlier: (error) => findEarlier(keys, error),
      });
    },
    commitWith: (branch) => {
      if (!(branch instanceof MysqlBranch) || branch.pool !== pool) return undefined;
      return async (keys, decision) => {
        try {
          const { sql, values } = rowsFor(keys, decision, maxPacketBytes);
          // If the INSERT or an earlier statement has failed, `commit` throws the first error.
          await branch.run("query", [`insert into ${table()} ${sql}`, values]).catch(() => {});
          await branch.commit();
          return decision;
        } catch (error) {
          await branch.rollback();
          const earlier = await findEarlier(keys, error);
          if (earlier === undefined) throw error;
          return earlier;
        }
      };
    },
    list: async (prefix) => {
      const rows = await control((connection) =>
        rowsOf(
          connection,
          `select name, ${NOW_MS} - decided_ms as age from ${table()}
           where name >= ? and name < ? ${NO_LIMIT}`,
          rangeOf(prefix),
        ),
      );
      return rows.map(({ name, age }) => ({ key: String(name), ageMs: Number(age) }));
    },
    remove: (key) => write(() => `delete from ${table()} where name = ?`, [key]),
    forget: prune,
    prune,
  };
}

function isDuplicate(error: unknown): boolean {
  return errorNumberOf(error) === DUPLICATE_KEY;
}

/**
 * Returns the part of an INSERT after the table's name.
 *
 * @throws {TransactionsError} `invalid-option` if the server would truncate or reject a value.
 */
function rowsFor(
  keys: readonly string[],
  decision: string,
  maxPacketBytes: number,
): { readonly sql: string; readonly values: readonly string[] } {
  const longKey = keys.find((key) => Buffer.byteLength(key) > MAX_KEY_BYTES);
  if (longKey !== undefined) {
    const message = `the key ${JSON.stringify(longKey)} is longer than ${MAX_KEY_BYTES} bytes`;
    throw new TransactionsError("invalid-option", message);
  }
  // The connection's character set may lack other characters than ASCII.
  const isAscii = Buffer.byteLength(decision) === decision.length;
  const value = isAscii ? decision : Buffer.from(decision).toString("base64");
  const escapes = value.length - value.replaceAll(/["'\\\p{Cc}]/gu, "").length;
  const bytes = keys.length * (value.length + escapes + ROW_OVERHEAD_BYTES);
  if (bytes > maxPacketBytes) {
    throw new TransactionsError(
      "invalid-option",
      `storing this value takes ${bytes} bytes, but max_allowed_packet is ${maxPacketBytes}; ` +
        "store a smaller value or raise the server's setting",
    );
  }
  const row = `(?, ${isAscii ? "?" : "convert(from_base64(?) using utf8mb4)"}, ${NOW_MS})`;
  return {
    sql: `(name, decision, decided_ms) values ${keys.map(() => row).join(", ")}`,
    values: keys.flatMap((key) => [key, value]),
  };
}

/** A table from a handwritten migration could confuse keys or truncate decisions. */
async function checkColumns(connection: MysqlConnection): Promise<void> {
  const [row] = await rowsOf(
    connection,
    `select count(*) as matching from information_schema.columns
     where table_schema = database() and table_name = '${TABLE}' and (
       column_name = 'name' and data_type = 'varbinary' and column_key = 'PRI'
         and character_maximum_length >= ${MAX_KEY_BYTES}
       or column_name = 'decision' and data_type = 'longtext' and character_set_name = 'utf8mb4'
       or column_name = 'decided_ms' and data_type = 'bigint')`,
  );
  if (Number(row?.["matching"]) === 3) return;
  throw new TransactionsError(
    "unsuitable",
    `the columns of ${TABLE} differ from the SQL that "quorate-transactions schema" prints, so ` +
      "keys or decisions could be changed; alter the table to match",
  );
}
