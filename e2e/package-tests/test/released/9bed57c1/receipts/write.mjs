// Writes a queue, a dump and two pipelines' checkpoints. Each pipeline's second run has no records,
// so its last checkpoint has a receipt and no transaction.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { startPostgres } from "@quorate/servers";
import pg from "pg";
import { copyWords, startApplication, TOPICS } from "./program.mjs";

const queue = await createMessageQueue({ directory: "stored/queue" });
const { address } = await serveKafka(queue, { port: 0 });
const server = await startPostgres();
const url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
const pool = new pg.Pool({ connectionString: url }).on("error", () => {});
try {
  await pool.query("CREATE TABLE words (word text)");
  for (const topic of TOPICS) await queue.createTopic(topic, { partitions: 1 });
  for (const value of [1, 2]) await queue.topic("words").publish({ value });
  for (const target of [undefined, undefined, pool, pool]) await copyWords("stored", address, target);
  const application = await startApplication(address);
  while ((await queue.lag("application"))[0]?.offset !== 2) await setTimeout(100);
  await application.stop();
  const sql = execFileSync("pg_dump", ["--inserts", "--no-owner", url], { encoding: "utf8" });
  writeFileSync("stored/words.sql", sql.replaceAll(/^(--|\\(un)?restrict ).*\n/gm, ""));
} finally {
  await pool.end();
  await server.stop();
  await queue.close();
}
