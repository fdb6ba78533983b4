import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { noPostgres, startPostgres } from "@quorate/servers";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { releases, storedData } from "./releases.ts";

const failure = (code: string) => ({ cause: { code } });

describe.each(releases("receipts"))("topic IDs, markers and receipts of $release", (recording) => {
  async function open() {
    const { copyWords, startApplication } = await import(join(recording.folder, "program.mjs"));
    const root = await storedData(recording);
    const queue = await createMessageQueue({ directory: join(root, "queue") });
    onTestFinished(() => queue.close());
    const { address } = await serveKafka(queue, { port: 0 });
    return {
      root,
      queue,
      copy: (pool?: pg.Pool): Promise<void> => copyWords(root, address, pool),
      startApplication: () => startApplication(address),
      recreate: async (topic: string): Promise<void> => {
        await queue.deleteTopic(topic);
        await queue.createTopic(topic, { partitions: 1 });
      },
    };
  }

  it("let a pipeline continue, and show that its input was recreated", async () => {
    const { queue, copy, recreate } = await open();
    await queue.topic("words").publish({ value: 3 });
    await copy();
    await recreate("words");
    for (const value of [4, 5, 6, 7]) await queue.topic("words").publish({ value });
    await expect(copy()).rejects.toMatchObject(failure("position-lost"));
  });

  it("show kafkaSink that its topic was recreated", async () => {
    const { copy, recreate } = await open();
    await recreate("copies");
    await expect(copy()).rejects.toMatchObject(failure("transaction-lost"));
  });

  it("show kafkaSink and runOnKafka that their positions are lost", async () => {
    const { root, copy, recreate, startApplication } = await open();
    await rm(join(root, "kafka"), { recursive: true });
    await expect(copy()).rejects.toMatchObject(failure("incompatible-state"));
    await recreate("application-changelog");
    await expect(startApplication()).rejects.toMatchObject({ code: "incompatible-state" });
  });

  it("let postgresSink continue only with its database and its checkpoints", async ({ skip }) => {
    skip(noPostgres !== undefined, noPostgres);
    const { root, queue, copy } = await open();
    const server = await startPostgres();
    onTestFinished(() => server.stop());
    const pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
    pool.on("error", () => {});
    onTestFinished(() => pool.end());
    await expect(copy(pool)).rejects.toMatchObject(failure("transaction-lost"));

    await pool.query("DROP TABLE quorate_stream_progress, quorate_stream_progress_rows");
    await pool.query(`${await readFile(join(root, "words.sql"), "utf8")}; RESET search_path`);
    const withoutCheckpoints = await open();
    await rm(join(withoutCheckpoints.root, "postgres"), { recursive: true });
    await expect(withoutCheckpoints.copy(pool)).rejects.toMatchObject(
      failure("incompatible-state"),
    );

    await queue.topic("words").publish({ value: 3 });
    await copy(pool);
    const { rows } = await pool.query("SELECT word FROM words ORDER BY word");
    expect(rows.map(({ word }) => word)).toEqual(["1", "2", "3"]);
  });
});
