import { execFileSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { hasProgram, type StartedServer, startServer } from "@quorate/servers";
import { runAsAdmin } from "./postgres.ts";

/** The reason to skip tests that need PgBouncer, or `undefined` if it is installed. */
export const NO_PG_BOUNCER: string | undefined = hasProgram("pgbouncer")
  ? undefined
  : "no pgbouncer (apt-get install pgbouncer)";

/** Starts a PgBouncer in front of the database `postgres` of the server at `serverPort`. */
export function startPgBouncer(
  serverPort: number,
  mode: "session" | "transaction",
): Promise<StartedServer> {
  return startServer("pgbouncer", async (directory, port) => {
    const file = join(directory, "pgbouncer.ini");
    const users = join(directory, "users.txt");
    await writeFile(users, '"postgres" ""\n');
    const configuration = [
      "[databases]",
      `postgres = host=127.0.0.1 port=${serverPort}`,
      "[pgbouncer]",
      "listen_addr = 127.0.0.1",
      `listen_port = ${port}`,
      "unix_socket_dir =",
      "auth_type = trust",
      `auth_file = ${users}`,
      `pool_mode = ${mode}`,
      // Consecutive transactions of a client then run on different server connections.
      "server_round_robin = 1",
    ];
    await writeFile(file, configuration.join("\n"));
    const isRoot = process.getuid?.() === 0;
    if (isRoot) execFileSync("chown", ["-R", "postgres:postgres", directory]);
    const asUser = isRoot ? ["-u", "postgres"] : [];
    const answers = async (): Promise<boolean> => (await runAsAdmin(port, "SELECT 1")).length > 0;
    return { command: ["pgbouncer", "-q", ...asUser, file], ready: { answers } };
  });
}
