import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { type StartedServer, startServer } from "./start-server.ts";

const DEBIAN = "/usr/lib/postgresql";
const binaries = findBinaries();

/** Why there is no PostgreSQL here; undefined when there is. */
export const noPostgres: string | undefined = binaries
  ? undefined
  : "no PostgreSQL (apt-get install postgresql)";

/**
 * Its user and its database are `postgres`, without a password.
 *
 * @param settings as of `postgresql.conf`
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

/** A hot standby of the server at `port`, which streams from it. */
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

/** On the data that `maker` makes. */
function start(
  maker: "initdb" | "pg_basebackup",
  options: readonly string[],
  settings: Readonly<Record<string, string | number>> = {},
): Promise<StartedServer> {
  return startServer("postgres", async (folder, port) => {
    // It does not run as root, so as Debian's user then.
    const isRoot = process.getuid?.() === 0;
    if (isRoot) execFileSync("chown", ["postgres:postgres", folder]);
    await chmod(folder, 0o700);
    const asUser = isRoot
      ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
      : [];
    const data = join(folder, "data");
    const [program, ...values] = [
      ...asUser,
      join(binaries!, maker),
      "--pgdata",
      data,
      ...options,
    ] as [string, ...string[]];
    execFileSync(program, values, { cwd: folder, stdio: "pipe" });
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
    // A standby says that it is for reading only.
    return { command, ready: { says: "ready to accept" } };
  });
}

/** The newest that Debian has installed. */
function findBinaries(): string | undefined {
  if (!existsSync(DEBIAN)) return undefined;
  const versions = readdirSync(DEBIAN).toSorted((a, b) => Number(b) - Number(a));
  return versions
    .map((version) => join(DEBIAN, version, "bin"))
    .find((folder) => existsSync(join(folder, "postgres")) && existsSync(join(folder, "initdb")));
}
