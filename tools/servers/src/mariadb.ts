import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { hasProgram } from "./programs.ts";
import { type StartedServer, startServer } from "./start-server.ts";

/** The reason to skip tests that need MariaDB, or `undefined` if it is installed. */
export const noMariadb: string | undefined = ["mariadbd", "mariadb-install-db"].every(hasProgram)
  ? undefined
  : "no MariaDB (apt-get install mariadb-server)";

/**
 * Starts a MariaDB server with the passwordless user `root` and an empty database `test`.
 *
 * @param settings Server options, named as in `my.cnf`.
 */
export function startMariadb(
  settings: Readonly<Record<string, string | number>> = {},
): Promise<StartedServer> {
  return startServer("mariadb", (directory, port) => {
    // MariaDB does not run as root. With `--user`, it switches to Debian's `mysql` user itself.
    const asUser = process.getuid?.() === 0 ? ["--user=mysql"] : [];
    if (asUser.length > 0) execFileSync("chown", ["mysql:mysql", directory]);
    // Use a separate tmpdir: on startup, a server deletes all temporary tables in that directory,
    // including those of other servers.
    const directories = [`--datadir=${join(directory, "data")}`, `--tmpdir=${directory}`];
    const passwordless = "--auth-root-authentication-method=normal";
    execFileSync("mariadb-install-db", ["--no-defaults", ...directories, passwordless, ...asUser], {
      cwd: directory,
      stdio: "pipe",
    });
    const own = { port, "bind-address": "127.0.0.1", socket: join(directory, "socket") };
    const options = Object.entries({ ...own, ...settings }).map(([key, to]) => `--${key}=${to}`);
    const command = ["mariadbd", "--no-defaults", ...directories, ...asUser, ...options];
    return { command, ready: { says: "ready for connections" } };
  });
}
