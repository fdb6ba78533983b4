import { execFile, execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { type StartedServer, startServer } from "./start-server.ts";

const DEBIAN = "/usr/lib/postgresql";
const COMMAND_TIMEOUT_MS = 45_000;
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

/** A hot standby. */
export interface PostgresStandby extends StartedServer {
  /** Stops replication, so that a promotion loses the primary's later commits. */
  disconnect(): Promise<void>;
  /** Replays the WAL that it has received, and resolves once it accepts writes. */
  promote(): Promise<void>;
}

/**
 * Starts a hot standby that uses streaming replication from the server at `port`.
 *
 * @param settings Server options. Those passed to `startPostgres` are not inherited. A
 * `primary_slot_name` is created on the primary.
 */
export async function startStandbyOf(
  port: number,
  settings: Readonly<Record<string, string | number>> = {},
): Promise<PostgresStandby> {
  const slot = settings["primary_slot_name"];
  const options = [
    ...(slot ? ["--create-slot", `--slot=${slot}`] : []),
    // Slot synchronization needs a database in primary_conninfo.
    "--dbname=dbname=postgres",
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
  ];
  const server = await start("pg_basebackup", options, settings);
  return {
    ...server,
    disconnect: () =>
      psql(server.port, [
        "ALTER SYSTEM SET primary_conninfo = ''",
        "SELECT pg_reload_conf()",
        waitWhile("EXISTS (TABLE pg_stat_wal_receiver)"),
      ]),
    promote: () =>
      psql(server.port, ["SELECT pg_promote(wait => false)", waitWhile("pg_is_in_recovery()")]),
  };
}

/**
 * Returns SQL that polls a standby. It commits in each iteration, because a snapshot that stays
 * open can block the replay, and with it the awaited change.
 */
function waitWhile(condition: string): string {
  return `DO $$ BEGIN WHILE ${condition} LOOP PERFORM pg_sleep(0.01); COMMIT; END LOOP; END $$`;
}

async function psql(port: number, commands: readonly string[]): Promise<void> {
  const url = `postgres://postgres@127.0.0.1:${port}/postgres`;
  const options = ["-X", "--set=ON_ERROR_STOP=1", ...commands.flatMap((text) => ["-c", text]), url];
  await promisify(execFile)(join(binaries!, "psql"), options, { timeout: COMMAND_TIMEOUT_MS });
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
