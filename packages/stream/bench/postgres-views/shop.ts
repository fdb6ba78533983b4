import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startPostgres } from "@quorate/servers";
import pg from "pg";

const PROGRAM = join(import.meta.dirname, "../../test/peers/keep-revenue.js");
const POLL_MS = 20;

export const QUERY = `SELECT region, sum(cents) AS cents
  FROM orders JOIN customers ON customers.id = orders.customer GROUP BY region`;

export type Engine = "views" | "pipeline";

export interface Usage {
  /** Since the previous report, or the start of the process. */
  readonly cpuSeconds: number;
  readonly peakRssBytes: number;
  readonly heapBytes: number;
  readonly stateBytes: number;
}

/** The guide's tables, with ten distinct orders per customer and 20 regions. */
export async function withShop<T>(orders: number, use: (shop: Shop) => Promise<T>): Promise<T> {
  const server = await startPostgres({
    wal_level: "logical",
    autovacuum: "off",
    max_parallel_workers_per_gather: 0,
  });
  const shop = new Shop(`postgres://postgres@127.0.0.1:${server.port}/postgres`);
  try {
    await shop.sql.connect();
    await shop.sql.query(`
      CREATE TABLE customers AS SELECT id, 'region ' || id % 20 AS region
        FROM generate_series(0, ${orders / 10 - 1}) id;
      CREATE TABLE orders AS SELECT id, id % ${orders / 10} AS customer, id % 9973 AS cents
        FROM generate_series(0, ${orders - 1}) id;
      ALTER TABLE customers ADD PRIMARY KEY (id), ALTER region SET NOT NULL, REPLICA IDENTITY FULL;
      ALTER TABLE orders ADD PRIMARY KEY (id), ALTER customer SET NOT NULL,
        ALTER cents SET NOT NULL, REPLICA IDENTITY FULL;
      CREATE TABLE revenue (region text PRIMARY KEY, cents bigint NOT NULL);
      ANALYZE customers, orders`);
    return await use(shop);
  } finally {
    await shop.stop();
    await shop.sql.end();
    await server.stop();
  }
}

export class Shop {
  readonly sql: pg.Client;
  readonly #url: string;
  #child: ChildProcess | undefined;
  #exited: Promise<unknown> | undefined;

  constructor(url: string) {
    this.#url = url;
    this.sql = new pg.Client(url);
  }

  start(engine: Engine): ChildProcess {
    const execArgv = ["--expose-gc", "--max-old-space-size=4096"];
    this.#child = fork(PROGRAM, [engine, this.#url], { execArgv });
    this.#exited = once(this.#child, "exit");
    return this.#child;
  }

  async stop(): Promise<void> {
    this.#child?.kill("SIGKILL");
    await this.#exited;
  }

  async result(query: string): Promise<string> {
    if (this.#child?.exitCode || this.#child?.signalCode)
      throw new Error("the measured program has failed");
    return JSON.stringify((await this.sql.query(`${query} ORDER BY 1`)).rows);
  }

  /** Waits until the output equals a result of `QUERY`. */
  async reach(expected: string): Promise<void> {
    while ((await this.result("TABLE revenue")) !== expected) await sleep(POLL_MS);
  }

  async usage(): Promise<Usage> {
    this.#child!.send("usage");
    return (await once(this.#child!, "message"))[0] as Usage;
  }
}
