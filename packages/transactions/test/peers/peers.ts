import { type StartedServer, startServer } from "@quorate/servers";
import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { homedir } from "node:os";
import { join } from "node:path";

/** The directory into which the script `fetch` downloads third-party programs. */
const cache =
  process.env["QUORATE_CACHE"] ??
  join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "quorate");

/** A workflow engine that sagas are compared with. `folder` holds its packages. */
interface Engine {
  readonly isThere: boolean;
  readonly folder: string;
  readonly load: (name: string) => unknown;
}

export const dbos: Engine = engine("dbos-4.24.16");
export const restate: Engine = engine("restate-1.8.1");

const mysqld = join(cache, "mysql-8.4.2", "bin", "mysqld");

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
  return startServer("mysql", (folder, port) => {
    const own = { datadir: join(folder, "data"), socket: join(folder, "socket"), mysqlx: 0 };
    // mysqld runs as root only with this flag.
    const asUser = process.getuid?.() === 0 ? ["--user=root"] : [];
    const options = Object.entries({ ...own, port, "bind-address": "127.0.0.1", ...settings });
    const command = [
      mysqld,
      "--no-defaults",
      ...asUser,
      ...options.map(([key, value]) => `--${key}=${value}`),
    ];
    const sql = join(folder, "init.sql");
    writeFileSync(sql, "create database test;");
    const initialize = ["--initialize-insecure", `--init-file=${sql}`];
    execFileSync(mysqld, [...command.slice(1), ...initialize], { cwd: folder, stdio: "pipe" });
    return { command, ready: { says: "ready for connections" } };
  });
}

const models = join(cache, "transaction-commit");

/** Gray and Lamport's specification of two-phase commit, and TLC. */
export const specification: {
  readonly folder: string;
  /** A suffix for the test's title that says why it is skipped. Empty if nothing is missing. */
  readonly missing: string;
} = { folder: models, missing: whyMissing() };

function whyMissing(): string {
  if (!existsSync(join(models, "TwoPhase.tla")) || !existsSync(join(models, "TCommit.tla"))) {
    return ` (skipped: TwoPhase.tla and TCommit.tla of tlaplus/Examples are not in ${models})`;
  }
  if (!existsSync(join(models, "tla2tools.jar"))) {
    return " (skipped: TLC is not installed; run packages/transactions/test/peers/fetch)";
  }
  try {
    execFileSync("java", ["-version"], { stdio: "ignore" });
    return "";
  } catch {
    return " (skipped: Java is not installed; apt-get install openjdk-17-jre-headless)";
  }
}

function engine(name: string): Engine {
  const folder = join(cache, name, "node_modules");
  return { isThere: existsSync(folder), folder, load: createRequire(join(folder, "peers.js")) };
}
