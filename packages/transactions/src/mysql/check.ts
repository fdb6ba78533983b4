/** Verifies that a server's settings keep committed and prepared transactions through a crash. */
import { messageOf } from "@quorate/runtime/options/internal";
import { TransactionsError } from "../transactions-error.ts";
import { errorNumberOf, type MysqlConnection, rowsOf } from "./mysql-client.ts";

const SETTINGS = [
  "version",
  "default_storage_engine",
  "innodb_flush_log_at_trx_commit",
  "log_bin",
  "binlog_format",
  "sync_binlog",
  "read_only",
  "wsrep_on",
  "autocommit",
];

/** An SQL condition for the two durability settings, which can change while the server runs. */
export const IS_DURABLE =
  "(@@innodb_flush_log_at_trx_commit in (1, 3) and (not @@log_bin or @@sync_binlog = 1))";

/** Problems with a server's settings, each with its remedy. */
export interface Faults {
  /** These rule out any use of the server. */
  readonly server: string[];
  /** These rule out XA only. Actions, undo and the decision store still work. */
  readonly xa: string[];
}

/**
 * @returns The reason why the server cannot be used with XA, if there is one.
 * @throws {TransactionsError} `unsuitable` if the server cannot be used at all.
 */
export async function check(connection: MysqlConnection): Promise<TransactionsError | undefined> {
  const rows = await rowsOf(connection, "show variables where variable_name in (?)", [SETTINGS]);
  const settings = Object.fromEntries(
    rows.map((row) => [String(row["Variable_name"]), String(row["Value"])]),
  );
  const { server, xa } = faultsOf(settings);
  await rowsOf(connection, "xa recover").catch((error: unknown) => {
    if (errorNumberOf(error) === undefined) throw error;
    server.push(`XA RECOVER failed (${messageOf(error)}): grant XA_RECOVER_ADMIN on *.*`);
  });
  const faults = [...server, ...xa];
  if (faults.length === 0) return undefined;
  const message = `the server (${settings["version"]}) is unsuitable: ${faults.join("; ")}`;
  const error = new TransactionsError("unsuitable", message);
  if (server.length > 0) throw error;
  return error;
}

/** @param settings The server's variables. Some of `SETTINGS` exist only in MariaDB. */
export function faultsOf(settings: Readonly<Record<string, string>>): Faults {
  const { version = "", sync_binlog: syncBinlog, default_storage_engine: engine } = settings;
  const flush = settings["innodb_flush_log_at_trx_commit"] ?? "";
  const isMariadb = version.includes("MariaDB");
  const hasBinaryLog = settings["log_bin"] === "ON";
  const minimum = isMariadb ? [10, 5, 2] : [8, 0, 30];
  const server = [
    engine !== "InnoDB" &&
      `default_storage_engine is ${engine}: set it to InnoDB, which can roll back`,
    !["1", "3"].includes(flush) &&
      `innodb_flush_log_at_trx_commit is ${flush}: set it to 1, or a crash can lose commits`,
    hasBinaryLog &&
      syncBinlog !== "1" &&
      `sync_binlog is ${syncBinlog}: set it to 1, or a crash can lose commits`,
    (settings["read_only"] ?? "OFF") !== "OFF" && "read_only is on: connect to the primary",
    settings["autocommit"] === "OFF" && "autocommit is off: set it to 1",
    settings["wsrep_on"] === "ON" && "wsrep_on is on: Galera clusters are not supported",
  ];
  const xa = [
    isOlder(version, minimum) &&
      `a crash can lose prepared XA transactions: upgrade to ${minimum.join(".")} or later`,
    hasBinaryLog &&
      isMariadb &&
      "log_bin is on: MariaDB can then lose an XA commit in a crash; use actions or mysqlUndo()",
    hasBinaryLog &&
      settings["binlog_format"] === "STATEMENT" &&
      "binlog_format is STATEMENT: set it to ROW, or XA transactions can deadlock when the log is replayed",
  ];
  return { server: server.filter(isFault), xa: xa.filter(isFault) };
}

function isFault(fault: string | false): fault is string {
  return fault !== false;
}

function isOlder(version: string, than: readonly number[]): boolean {
  // MariaDB may prefix its version with 5.5.5, for old clients.
  const numbers = version
    .replace(/^5\.5\.5-/, "")
    .split(/[.-]/)
    .map(Number);
  const at = than.findIndex((number, index) => numbers[index] !== number);
  return at >= 0 && !(numbers[at]! > than[at]!);
}
