import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { type StartedServer, startServer } from "./start-server.ts";

const DEBIAN = "/usr/lib/postgresql";
const binaries = process.env["QUORATE_POSTGRES_BIN"] ?? findBinaries();

/** The reason to skip tests that need PostgreSQL, or `undefined` if it is installed. */
export const noPostgres: string | undefined = binaries
  ? undefined
  : "no PostgreSQL (apt-get install postgresql)";

/**
 * Starts a PostgreSQL server with the passwordless user `postgres` and the database `postgres`.
 * `QUORATE_POSTGRES_BIN` selects the `bin` directory of another version.
 *
 * @param settings Server options, named as in `postgresql.conf`.
 */
export function startPostgres(
  settings: Readonly<Record<string, string | number>> = {},
): Promise<StartedServer> {
  const options = [
    "--auth",
    "trust",
    "--username",
    "postgres",
    "--encoding",
    "UTF8",
    "--locale",
    "C",
    "--no-sync",
  ];
  return start("initdb", options, settings);
}

/** Starts a hot standby that uses streaming replication from the server at `port`. */
export function startStandbyOf(port: number): Promise<StartedServer> {
  return start("pg_basebackup", [
    "--host",
    "127.0.0.1",
    "--port",
    String(port),
    "--username",
    "postgres",
    "--checkpoint",
    "fast",
    "--write-recovery-conf",
    "--no-sync",
  ]);
}

/** Creates a data directory with the program `maker`, and starts a server on it. */
function start(
  maker: "initdb" | "pg_basebackup",
  options: readonly string[],
  settings: Readonly<Record<string, string | number>> = {},
): Promise<StartedServer> {
  return startServer("postgres", async (directory, port) => {
    // PostgreSQL does not run as root, so root runs it as Debian's `postgres` user.
    const isRoot = process.getuid?.() === 0;
    if (isRoot) execFileSync("chown", ["postgres:postgres", directory]);
    await chmod(directory, 0o700);
    const asUser = isRoot
      ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
      : [];
    const data = join(directory, "data");
    const [program, ...values] = [
      ...asUser,
      join(binaries!, maker),
      "--pgdata",
      data,
      ...options,
    ] as [string, ...string[]];
    execFileSync(program, values, { cwd: directory, stdio: "pipe" });
    const command = [
      ...asUser,
      join(binaries!, "postgres"),
      "-D",
      data,
      "-p",
      String(port),
      "-c",
      "listen_addresses=127.0.0.1",
      "-c",
      "unix_socket_directories=",
      ...Object.entries(settings).flatMap(([name, value]) => ["-c", `${name}=${value}`]),
    ];
    // This prefix also matches a standby's "ready to accept read-only connections".
    return { command, ready: { says: "ready to accept" } };
  });
}

/** Returns the `bin` directory of the newest PostgreSQL installed from Debian packages. */
function findBinaries(): string | undefined {
  if (!existsSync(DEBIAN)) return undefined;
  const versions = readdirSync(DEBIAN).toSorted((a, b) => Number(b) - Number(a));
  return versions
    .map((version) => join(DEBIAN, version, "bin"))
    .find(
      (directory) =>
        existsSync(join(directory, "postgres")) && existsSync(join(directory, "initdb")),
    );
}
