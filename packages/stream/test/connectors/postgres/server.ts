import { noPostgres, type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";

/** Suffix for a suite's title that explains why it is skipped. Empty if PostgreSQL is installed. */
export const missing: string = noPostgres ? ` (skipped: ${noPostgres})` : "";

/** A real PostgreSQL server. */
export class PostgresServer {
  readonly #server: StartedServer;

  private constructor(server: StartedServer) {
    this.#server = server;
  }

  static async start(): Promise<PostgresServer> {
    return new PostgresServer(await startPostgres());
  }

  pool(max = 4, user = "postgres"): pg.Pool {
    const { port } = this.#server;
    const place = { host: "127.0.0.1", port, user, database: "postgres" };
    const pool = new pg.Pool({ ...place, max });
    pool.on("error", () => {});
    return pool;
  }

  stop(): Promise<void> {
    return this.#server.stop();
  }
}
