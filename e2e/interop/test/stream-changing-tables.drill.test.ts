import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { noPostgres, startPostgres } from "@quorate/servers";
import { createPipeline } from "@quorate/stream";
import { kafkaSource } from "@quorate/stream/kafka";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";

/** The timeout catches hangs only. */
const WAIT = { timeout: 90_000, interval: 200 };
const CHANGES_PER_ROUND = 1_000;
const ROUNDS = 3;

/** Kills the program in each round but the last. `read` returns the sink's rows as `ID,VERSIONS`. */
async function expectSqlJoin(
  args: readonly string[],
  read: (broker: string) => Promise<string[]>,
): Promise<void> {
  const queue = await createMessageQueue();
  onTestFinished(() => queue.close());
  const { address } = await serveKafka(queue, { port: 0 });
  for (const topic of ["orders", "customers", "joined"])
    await queue.createTopic(topic, { partitions: 3 });
  const duckdb = await (await DuckDBInstance.create()).connect();
  onTestFinished(() => duckdb.closeSync());
  await duckdb.run(`
    CREATE TABLE changes AS SELECT
      i::INT AS version,
      if(hash('topic' || i) % 5 = 0, 'customers', 'orders') AS topic,
      (hash('id' || i) % if(topic = 'orders', 400, 60))::INT AS id,
      hash('deleted' || i) % 6 = 0 AS deleted,
      if(deleted, NULL, nullif(hash('customer' || i) % 65, 1))::INT AS customer
    FROM range(${ROUNDS * CHANGES_PER_ROUND}) AS t(i);
    CREATE VIEW live AS FROM changes
    QUALIFY version = max(version) OVER (PARTITION BY topic, id) AND NOT deleted`);
  const changes = (await duckdb.runAndReadAll("FROM changes ORDER BY version")).getRowObjectsJson();
  const rows = async () => (await read(address)).toSorted();
  for (let round = 1; round <= ROUNDS; round++) {
    const before = await rows();
    for (const value of changes.splice(0, CHANGES_PER_ROUND)) {
      await queue
        .topic(value["topic"] as string)
        .publish({ key: `row ${value["id"] as number}`, value });
    }
    const program = join(import.meta.dirname, "programs/join-changes.js");
    const child = spawn(process.execPath, [program, address, ...args], { stdio: "inherit" });
    const exit = once(child, "exit");
    const kill = async () => void (child.kill("SIGKILL"), await exit);
    onTestFinished(kill);
    await expect.poll(rows, WAIT).not.toEqual(before);
    if (round < ROUNDS) await kill();
  }
  const result = await duckdb.runAndReadAll(`
    SELECT o.id, o.version || ' ' || c.version FROM live o JOIN live c ON o.customer = c.id
    WHERE o.topic = 'orders' AND c.topic = 'customers'`);
  const expected = result.getRowsJson().map(String).toSorted();
  expect(expected.length).toBeGreaterThan(100);
  await expect.poll(rows, WAIT).toEqual(expected);
}

describe("after random changes and two kills, tableJoin equals DuckDB's join", () => {
  it("in a keyed topic, from three tasks of runOnKafka", async () => {
    await expectSqlJoin([], async (broker) => {
      const source = kafkaSource({
        brokers: [broker],
        topics: ["joined"],
        until: "end",
        decode: ({ key, value }) => [String(key), value?.toString()] as const,
      });
      const table = new Map<string, string | undefined>();
      for await (const [id, versions] of createPipeline().from(source).results())
        table.set(id, versions);
      return [...table].filter(([, versions]) => versions).map(String);
    });
  });

  it("in a table of PostgreSQL", async ({ skip }) => {
    if (noPostgres) skip(noPostgres);
    const directory = mkdtempSync(join(tmpdir(), "table-join-"));
    const server = await startPostgres();
    const client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "postgres" });
    onTestFinished(async () => {
      await client.end();
      await server.stop();
      rmSync(directory, { recursive: true });
    });
    await client.connect();
    await client.query("CREATE TABLE joined (id int PRIMARY KEY, versions text)");
    await expectSqlJoin([directory, String(server.port)], async () => {
      return (await client.query({ text: "TABLE joined", rowMode: "array" })).rows.map(String);
    });
  });
});
