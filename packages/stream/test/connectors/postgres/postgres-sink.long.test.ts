import { once } from "node:events";
import type pg from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { postgresSink, type PostgresSinkOptions } from "../../../src/postgres.ts";
import type { PreparedRows } from "../../../src/connectors/postgres/progress.ts";
import { createPipeline, fromArray, runForTest, runPipeline } from "../../../src/index.ts";
import { missing, PostgresServer } from "./server.ts";

const context = { id: "out", subtask: 0, subtasks: 1 };

const insert: PostgresSinkOptions<string>["write"] = (client, records) =>
  client.query("INSERT INTO words (word) SELECT * FROM unnest($1::text[])", [records]);

describe.skipIf(missing !== "")(`postgresSink on a real server${missing}`, () => {
  let server: PostgresServer;
  let pool: pg.Pool;
  beforeAll(async () => {
    server = await PostgresServer.start();
    pool = server.pool();
  });
  afterAll(async () => {
    await pool.end();
    await server.stop();
  });
  beforeEach(async () => {
    await pool.query(
      "DROP TABLE IF EXISTS words, quorate_stream_progress, quorate_stream_progress_rows",
    );
    await pool.query("CREATE TABLE words (word text)");
  });

  async function words(): Promise<readonly string[]> {
    const { rows } = await pool.query<{ word: string }>("SELECT word FROM words ORDER BY word");
    return rows.map(({ word }) => word);
  }

  it("writes rows once, when their checkpoint is first committed", async () => {
    const sink = postgresSink<string>(pool, { write: insert });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write(["a", "b"]);
    const transaction = await writer.prepare(1);
    await writer.write(["c"]);
    expect(await words()).toEqual([]);
    await writer.commit(transaction);
    await writer.commit(transaction);
    expect(await words()).toEqual(["a", "b"]);
    expect(await (await sink.open(context)).prepare(2)).toBeUndefined();
  });

  it("records its checkpoints in progressTable", async () => {
    const sink = postgresSink<string>(pool, { write: insert, progressTable: "own_progress" });
    await runForTest(
      createPipeline()
        .from(fromArray(["a"]))
        .to(sink, "out"),
    );
    expect(await words()).toEqual(["a"]);
    expect((await pool.query("SELECT FROM own_progress")).rowCount).toBe(1);
    const { rows } = await pool.query("SELECT to_regclass('quorate_stream_progress') AS other");
    expect(rows).toEqual([{ other: null }]);
  });

  it("stages one large write in several parts, and commits no later record with them", async () => {
    const written: number[] = [];
    const sink = postgresSink<number>(pool, {
      write: async (_, records) => written.push(...records),
      maxRecords: 2,
    });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    const numbers = Array.from({ length: 10_001 }, (_, at) => at);
    await writer.write(numbers);
    const transaction = await writer.prepare(1);
    await Promise.all([writer.write(numbers), writer.commit(transaction)]);
    expect(written).toEqual(numbers);
    await writer.commit(await writer.prepare(2));
    expect(written).toEqual([...numbers, ...numbers]);
  });

  it("recovery writes exactly the checkpoint's records after a crash before the commit", async () => {
    const sink = postgresSink<string>(pool, { write: insert });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write(["promised"]);
    const stored = JSON.parse(JSON.stringify(await writer.prepare(1))) as PreparedRows<string>;
    await writer.write(["not promised"]);
    await sink.recover(context, [stored]);
    await sink.recover(context, [stored]);
    await writer.commit(stored); // The writer that was presumed dead.
    expect(await words()).toEqual(["promised"]);
  });

  it("a crash during the commit writes nothing, and the commit can be retried", async () => {
    let isFailing = true;
    const sink = postgresSink<string>(pool, {
      write: async (client, records) => {
        await insert(client, records);
        if (isFailing) await client.query("SELECT pg_terminate_backend(pg_backend_pid())");
      },
    });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write(["a"]);
    const transaction = await writer.prepare(1);
    await expect(writer.commit(transaction)).rejects.toThrow(/terminat/);
    expect(await words()).toEqual([]);
    isFailing = false;
    await writer.commit(transaction);
    expect(await words()).toEqual(["a"]);
  });

  it("an error that write swallows fails the commit, which can be retried", async () => {
    let isFailing = true;
    const sink = postgresSink<string>(pool, {
      write: async (client, records) => {
        await insert(client, records);
        if (isFailing) await client.query("SELECT 1 / 0").catch(() => {});
      },
    });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write(["a"]);
    const transaction = await writer.prepare(1);
    await expect(writer.commit(transaction)).rejects.toThrow("responded to COMMIT with ROLLBACK");
    isFailing = false;
    await writer.commit(transaction);
    expect(await words()).toEqual(["a"]);
  });

  it("a replaced instance that commits late and restarts leaves its successor's output intact", async () => {
    const [old, next] = [1, 2].map(() =>
      postgresSink<string>(pool, { write: insert, maxRecords: 0 }),
    );
    await old.recover(context, []);
    const oldWriter = await old.open(context);
    await oldWriter.write(["a"]);
    const stored = await oldWriter.prepare(1);
    await next.recover(context, [stored]);
    const writer = await next.open(context);
    await Promise.all([writer.write(["b"]), oldWriter.write(["fenced"])]);
    const [transaction] = await Promise.all([writer.prepare(2), oldWriter.prepare(2)]);
    await oldWriter.commit(stored);
    await oldWriter.close();
    await old.recover(context, [stored]);
    await writer.commit(transaction);
    expect(await words()).toEqual(["a", "b"]);
  });

  it("a writer that is closed while it connects leaves no transaction open", async () => {
    const sink = postgresSink<string>(pool, { write: insert, maxRecords: 0 });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await Promise.allSettled([writer.write(["a"]), writer.close()]);
    expect(pool.idleCount).toBe(pool.totalCount);
  });

  it("concurrent commits of one transaction write it once", async () => {
    const sink = postgresSink<string>(pool, { write: insert });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write(["a"]);
    const transaction = await writer.prepare(1);
    await Promise.all([1, 2, 3].map(async () => writer.commit(transaction)));
    expect(await words()).toEqual(["a"]);
  });

  it("a program without a checkpoint can reuse checkpoint IDs", async () => {
    for (const word of ["of the first", "of the second"]) {
      const sink = postgresSink<string>(pool, { write: insert });
      await sink.recover(context, []);
      const writer = await sink.open(context);
      await writer.write([word]);
      await writer.commit(await writer.prepare(1));
    }
    expect(await words()).toEqual(["of the first", "of the second"]);
  });

  it("a pipeline that crashes anywhere writes each record once", async () => {
    const input = Array.from({ length: 40 }, (_, at) => `word ${String(at).padStart(2, "0")}`);
    for (const at of ["batch", "before-commit"] as const) {
      await pool.query("TRUNCATE words");
      const sink = postgresSink<string>(pool, { write: insert });
      const pipeline = createPipeline();
      pipeline.from(fromArray(input, { batchSize: 5 })).to(sink, "out");
      const crashes = [1, 2, 3].map((afterBatches) => ({ afterBatches, at }));
      await runForTest(pipeline, { checkpointEvery: 2, crashes });
      expect(await words()).toEqual(input);
    }
  });

  describe("the progress of a run", () => {
    const progressRows = async (): Promise<number> => {
      const { rows } = await pool.query("SELECT count(*)::int FROM quorate_stream_progress");
      return (rows[0] as { readonly count: number }).count;
    };
    const age = (time: string): Promise<unknown> =>
      pool.query(`UPDATE quorate_stream_progress SET noted_at = now() - interval '${time}'`);
    const run = async (word: string, user = pool): Promise<unknown> => {
      const sink = postgresSink<string>(user, { write: insert });
      await sink.recover(context, []);
      const writer = await sink.open(context);
      await writer.write([word]);
      const transaction = await writer.prepare(1);
      await writer.commit(transaction);
      return transaction;
    };

    it("is retained for a year after its last write or recovery", async () => {
      const first = await run("a");
      await run("b");
      await age("364 days");
      await postgresSink(pool, { write: insert }).recover(context, [first]);
      expect(await progressRows()).toBe(2);
      // The first run was recovered, so only the second one expires.
      await pool.query(
        "UPDATE quorate_stream_progress SET noted_at = noted_at - interval '2 days'",
      );
      await run("c");
      expect(await progressRows()).toBe(2);
      await postgresSink(pool, { write: insert }).recover(context, [first]);
      expect(await words()).toEqual(["a", "b", "c"]);
    });

    it("prevents duplicates after a year, unless another program has started", async () => {
      const transaction = await run("a");
      await age("10 years");
      for (let start = 0; start < 2; start++) {
        await postgresSink(pool, { write: insert }).recover(context, [transaction]);
      }
      expect(await words()).toEqual(["a"]);
    });

    it("is retained while the run writes, whatever its age", async () => {
      const sink = postgresSink<string>(pool, { write: insert });
      await sink.recover(context, []);
      const writer = await sink.open(context);
      for (const [at, word] of ["a", "b"].entries()) {
        await writer.write([word]);
        const transaction = await writer.prepare(at + 1);
        await writer.commit(transaction);
        if (at === 0) await age("2 years");
        else await postgresSink(pool, { write: insert }).recover({ id: "another" }, []);
        await writer.commit(transaction);
      }
      expect([await words(), await progressRows()]).toEqual([["a", "b"], 1]);
    });

    it("is read from a table of an earlier version, even one that another user owns", async () => {
      const earlier = `CREATE TABLE quorate_stream_progress (
        sink text, subtask integer, run text, checkpoint bigint NOT NULL,
        PRIMARY KEY (sink, subtask, run))`;
      const stored = { sink: "out", subtask: 0, run: "r", checkpointId: 1, records: ["written"] };
      const add = "INSERT INTO quorate_stream_progress VALUES ('out', 0, 'r', 1)";
      await pool.query(earlier);
      await pool.query(add);
      await postgresSink(pool, { write: insert }).recover(context, [stored]);
      await run("a");
      await age("2 years");
      await run("b");
      expect([await words(), await progressRows()]).toEqual([["a", "b"], 1]);

      await pool.query("DROP TABLE quorate_stream_progress");
      await pool.query(earlier);
      await pool.query(add);
      await pool.query("CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO guest");
      await pool.query("GRANT SELECT, INSERT, UPDATE ON quorate_stream_progress, words TO guest");
      await pool.query("ALTER TABLE quorate_stream_progress_rows OWNER TO guest");
      const guest = server.pool(2, "guest");
      await postgresSink(guest, { write: insert }).recover(context, [stored]);
      await run("c", guest);
      await guest.end();
      expect([await words(), await progressRows()]).toEqual([["a", "b", "c"], 2]);
    });
  });

  it.each([
    ["INSERT INTO totals VALUES (1)", 'relation "totals" does not exist. Create it, or correct'],
    ["INSERT INTO words (a) VALUES (1)", '"words" does not exist. Add it, or correct its name'],
    ["INSERT …", 'syntax error at or near "…". Correct the statement in write'],
  ])("%s: the error names the transaction briefly and gives advice", async (text, error) => {
    const sink = postgresSink<string>(pool, { write: (client) => client.query(text) });
    const pipeline = createPipeline();
    pipeline.from(fromArray(["a"])).to(sink, "out");
    const { message } = (await runPipeline(pipeline).done.catch(
      (failure: unknown) => failure as Error,
    )) as Error;
    expect(message).toMatch(/^sink out failed, at the commit of transaction .{1,201}: /);
    expect(message).toContain(error);
  });

  it("at-least-once writes immediately, and a repeated upsert has no effect", async () => {
    await pool.query("ALTER TABLE words ADD PRIMARY KEY (word)");
    const sink = postgresSink<string>(pool, {
      guarantee: "at-least-once",
      write: (client, records) =>
        client.query(
          "INSERT INTO words (word) SELECT * FROM unnest($1::text[]) ON CONFLICT DO NOTHING",
          [records],
        ),
    });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write(["a", "b"]);
    await writer.write(["b", "c"]);
    expect(await writer.prepare(1)).toBeUndefined();
    expect(await words()).toEqual(["a", "b", "c"]);
  });

  describe("a value that the server rejects", () => {
    const poisoned = Array.from({ length: 5_000 }, (_, at) => (at === 41 ? "4\0" : `word ${at}`));

    it("is named with its record in a short message, at the commit and at each restart", async () => {
      for (const maxRecords of [100_000, 1_000]) {
        const messages: string[] = [];
        const pipeline = createPipeline();
        pipeline
          .from(fromArray(poisoned))
          .to(postgresSink<string>(pool, { write: insert, maxRecords }), "out");
        const run = runPipeline(pipeline, {
          restart: { delayMs: (failures) => (failures > 2 ? undefined : 0) },
          onRestart: (error) => messages.push((error as Error).message),
        });
        await expect(run.done).rejects.toMatchObject({ code: "restarts-exhausted" });
        expect(messages).toHaveLength(2);
        for (const message of messages) {
          expect(message).toMatch(/record 42 of \d+: '4\\x00': invalid byte sequence/);
          expect(message.length).toBeLessThan(500);
        }
      }
      expect(await words()).toEqual([]);
    });

    it("is named with at-least-once too, and in a conflict it is the later record", async () => {
      await pool.query("ALTER TABLE words ADD PRIMARY KEY (word)");
      const sink = postgresSink<string>(pool, { write: insert, guarantee: "at-least-once" });
      const writer = await sink.open(context);
      await expect(writer.write(["a", "b", "c", "a", "d"])).rejects.toMatchObject({
        code: "23505",
        message: expect.stringMatching(/record 4 of 5: 'a': duplicate key/),
      });
      await writer.write(["a"]);
      // This record conflicts with a row that already exists.
      await expect(writer.write(["x", "a"])).rejects.toThrow(/record 2 of 2: 'a'/);
      expect(await words()).toEqual(["a"]);
    });
  });

  describe("more than maxRecords between two checkpoints", () => {
    const few: PostgresSinkOptions<string> = { write: insert, maxRecords: 2 };
    const waiting = async (): Promise<number> => {
      const { rows } = await pool.query("SELECT count(*)::int FROM quorate_stream_progress_rows");
      return (rows[0] as { readonly count: number }).count;
    };

    it("are staged without a time limit, and fail with the server's reason", async () => {
      const limited = server.pool();
      onTestFinished(() => limited.end());
      const limits = `FROM pg_settings
        WHERE name IN ('transaction_timeout', 'idle_in_transaction_session_timeout')`;
      limited.on(
        "connect",
        (db) => void db.query(`SELECT set_config(name, '1h', false) ${limits}`),
      );
      const sink = postgresSink<string>(limited, { maxRecords: 0, write: insert });
      await sink.recover(context, []);
      const writer = await sink.open(context);
      const acquired = once(limited, "acquire");
      await writer.write(["a"]);
      const [client] = await acquired;
      expect((await client.query(`SELECT ${limits} AND setting <> '0'`)).rows).toEqual([]);
      const failed = once(client, "error");
      await pool.query("SELECT pg_terminate_backend($1)", [client.processID]);
      await failed;
      await expect(writer.write(["b"])).rejects.toThrow("administrator command");
      await expect(writer.prepare(1)).rejects.toThrow("administrator command");
      await writer.close?.();
    });

    it("are staged in the database, and written in order at the commit", async () => {
      const written: string[] = [];
      const sink = postgresSink<string>(pool, {
        maxRecords: 2,
        write: async (client, records) => {
          written.push(...records);
          await insert(client, records);
        },
      });
      await sink.recover(context, []);
      const writer = await sink.open(context);
      await writer.write(["a", "b"]);
      await writer.write(["c"]);
      await writer.write(["d", "e", "f"]);
      await writer.write(["g"]);
      const transaction = (await writer.prepare(1)) as PreparedRows<string>;
      expect(transaction.records).toEqual(["g"]);
      await writer.write(["h", "i", "j"]);
      const next = await writer.prepare(2);
      await writer.commit(transaction);
      await writer.commit(transaction);
      expect(written).toEqual(["a", "b", "c", "d", "e", "f", "g"]);
      await writer.commit(next);
      expect(await words()).toEqual(["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"]);
      expect(await waiting()).toBe(0);
      await writer.close?.();
    });

    it("are deleted after a crash if no checkpoint refers to them", async () => {
      const sink = postgresSink(pool, few);
      await sink.recover(context, []);
      const writer = await sink.open(context);
      await writer.write(["a", "b", "c"]);
      const stored = JSON.parse(JSON.stringify(await writer.prepare(1))) as PreparedRows<string>;
      await writer.write(["not kept", "when it", "crashed"]);
      await writer.prepare(2);
      await writer.write(["not", "even", "prepared"]);
      expect(await waiting()).toBe(2);
      // Recover in another process first, and then in this one.
      await postgresSink(pool, few).recover(context, [stored]);
      expect([await words(), await waiting()]).toEqual([["a", "b", "c"], 0]);
      await writer.close?.();

      const second = await sink.open(context);
      await second.write(["a", "later", "run"]);
      await second.prepare(3);
      await second.close?.();
      await sink.recover({ id: "another" }, []);
      expect(await waiting()).toBe(1);
      await sink.recover(context, [stored]);
      expect([await words(), await waiting()]).toEqual([["a", "b", "c"], 0]);
    });

    it("need a client of the pool until the checkpoint, and leave one for the commits", async () => {
      const small = server.pool(2);
      const sink = postgresSink(small, few);
      await sink.recover(context, []);
      const [first, second] = [await sink.open(context), await sink.open(context)];
      await first.write(["a", "b", "c"]);
      await expect(second.write(["d", "e", "f"])).rejects.toMatchObject({
        code: "invalid-option",
        message: expect.stringContaining("max above 2"),
      });
      await first.commit(await first.prepare(1));
      const third = await sink.open(context);
      await third.write(["d", "e", "f"]);
      await third.commit(await third.prepare(1));
      expect(await words()).toHaveLength(6);
      await small.end();
    });

    it("a pipeline that crashes anywhere writes each record once", async () => {
      const input = Array.from({ length: 40 }, (_, at) => `word ${String(at).padStart(2, "0")}`);
      for (const at of ["batch", "before-commit"] as const) {
        await pool.query("TRUNCATE words");
        const pipeline = createPipeline();
        pipeline.from(fromArray(input, { batchSize: 5 })).to(postgresSink(pool, few), "out");
        const crashes = [1, 2, 3].map((afterBatches) => ({ afterBatches, at }));
        await runForTest(pipeline, { checkpointEvery: 2, crashes });
        expect([await words(), await waiting()]).toEqual([input, 0]);
      }
    });
  });
});
