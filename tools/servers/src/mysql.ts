import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PEERS } from "./programs.ts";
import { type StartedServer, startServer } from "./start-server.ts";

const mysqld = join(PEERS, "mysql-8.4.2", "bin", "mysqld");

/** The reason to skip MySQL tests, or `undefined` if the server is installed. */
export const noMysql: string | undefined = existsSync(mysqld)
  ? undefined
  : "no MySQL (run packages/transactions/test/peers/fetch mysql)";

/**
 * Same as `startMariadb`, but starts MySQL.
 *
 * @param settings Server options, named as in `my.cnf`.
 */
export function startMysql(
  settings: Readonly<Record<string, string | number>> = {},
): Promise<StartedServer> {
  return startServer("mysql", (directory, port) => {
    const own = { datadir: join(directory, "data"), socket: join(directory, "socket"), mysqlx: 0 };
    // mysqld runs as root only with this flag.
    const asUser = process.getuid?.() === 0 ? ["--user=root"] : [];
    const options = Object.entries({ ...own, port, "bind-address": "127.0.0.1", ...settings });
    const command = [
      mysqld,
      "--no-defaults",
      ...asUser,
      ...options.map(([key, value]) => `--${key}=${value}`),
    ];
    const sql = join(directory, "init.sql");
    writeFileSync(sql, "create database test;");
    const initialize = ["--initialize-insecure", `--init-file=${sql}`];
    execFileSync(mysqld, [...command.slice(1), ...initialize], { cwd: directory, stdio: "pipe" });
    return { command, ready: { says: "ready for connections" } };
  });
}
