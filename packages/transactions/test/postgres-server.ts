import { type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, afterEach, beforeAll } from "vitest";

/** Options for `vi.waitFor` that do not depend on the machine's speed. */
export const EVENTUALLY = { timeout: 60_000, interval: 20 } as const;

export interface TestServer {
  port(): number;
  /** Creates a pool that is ended after the test, which thereby checks for leaked connections. */
  pool(options?: pg.PoolConfig): pg.Pool;
  /** Runs statements as the superuser, and returns the first column of the result. */
  column(sql: string, database?: string): Promise<readonly unknown[]>;
}

/** Runs a PostgreSQL server for the enclosing suite. */
export function usePostgres(settings: Readonly<Record<string, string | number>>): TestServer {
  let server: StartedServer;
  const pools: pg.Pool[] = [];
  const address = () => ({ host: "127.0.0.1", port: server.port, user: "postgres" });
  beforeAll(async () => void (server = await startPostgres(settings)));
  afterEach(() => Promise.all(pools.splice(0).map((pool) => pool.end())));
  afterAll(() => server.stop());
  return {
    port: () => server.port,
    pool: (options) => {
      const pool = new pg.Pool({ ...address(), database: "postgres", ...options });
      pools.push(pool);
      return pool.on("error", () => {});
    },
    column: async (text, database = "postgres") => {
      const client = new pg.Client({ ...address(), database });
      await client.connect();
      try {
        const results = [await client.query({ text, rowMode: "array" })].flat();
        return results.at(-1)!.rows.map(([value]) => value as unknown);
      } finally {
        await client.end();
      }
    },
  };
}
