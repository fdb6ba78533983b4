import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { hasProgram } from "./has-program.ts";
import { type StartedServer, startServer } from "./start-server.ts";

/** Why there is no MariaDB here; undefined when there is. */
export const noMariadb: string | undefined = ["mariadbd", "mariadb-install-db"].every(hasProgram)
  ? undefined
  : "no MariaDB (apt-get install mariadb-server)";

/**
 * Its user is `root`, without a password; its database `test` is empty.
 *
 * @param settings as of `my.cnf`
 */
export function startMariadb(
  settings: Readonly<Record<string, string | number>> = {},
): Promise<StartedServer> {
  return startServer("mariadb", (folder, port) => {
    // It does not run as root, so as Debian's user then, whom it becomes by itself.
    const asUser = process.getuid?.() === 0 ? ["--user=mysql"] : [];
    if (asUser.length > 0) execFileSync("chown", ["mysql:mysql", folder]);
    // At its start, a server removes the temporary tables of all that have the same folder for them.
    const folders = [`--datadir=${join(folder, "data")}`, `--tmpdir=${folder}`];
    const passwordless = "--auth-root-authentication-method=normal";
    execFileSync("mariadb-install-db", ["--no-defaults", ...folders, passwordless, ...asUser], {
      cwd: folder,
      stdio: "pipe",
    });
    const own = { port, "bind-address": "127.0.0.1", socket: join(folder, "socket") };
    const options = Object.entries({ ...own, ...settings }).map(([key, to]) => `--${key}=${to}`);
    const command = ["mariadbd", "--no-defaults", ...folders, ...asUser, ...options];
    return { command, ready: { says: "ready for connections" } };
  });
}
