import { MemoryFileSystem } from "@quorate/runtime/testing";
import { startPostgres, type StartedServer } from "@quorate/servers";
import { sinkCases, sourceCases } from "@quorate/test-kit/connector-cases";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import * as stream from "../../../src/index.ts";
import {
  dropPostgresSlot,
  postgresChanges,
  postgresCheckpoints,
  postgresSink,
} from "../../../src/postgres.ts";
import { missing } from "./server.ts";

const TABLE = `CREATE TABLE words (id serial PRIMARY KEY, word text);
  ALTER TABLE words REPLICA IDENTITY FULL`;
const INSERT = "INSERT INTO words (word) SELECT unnest($1::text[])";
/** Release 0.3.0 records neither markers nor receipts. */
const NO_LOCATION = { location: undefined };

let server: StartedServer;
let databases = 0;

function poolOf(database: string, options?: string): pg.Pool {
  const { port } = server;
  const pool = new pg.Pool({ host: "127.0.0.1", port, user: "postgres", database, options });
  pool.on("error", () => {});
  return pool;
}

/** A database with the table `words`. Its backups are copies on the same server. */
class Database {
  readonly name = `database_${databases++}`;
  pool = poolOf(this.name);

  static async create(): Promise<Database> {
    const database = new Database();
    await database.replace();
    onTestFinished(async () => {
      await dropPostgresSlot(database.pool, database.name);
      await database.pool.end();
    });
    return database;
  }

  async replace(): Promise<void> {
    await this.#recreate("template1");
    await this.pool.query(TABLE);
  }

  async empty(): Promise<void> {
    await this.pool.query(`DROP SCHEMA public CASCADE; CREATE SCHEMA public; ${TABLE}`);
  }

  async backUp(): Promise<() => Promise<void>> {
    await this.#offline(`CREATE DATABASE ${this.name}_copy TEMPLATE ${this.name}`);
    return () => this.#recreate(`${this.name}_copy`);
  }

  sink(): stream.Sink<string> {
    return postgresSink(this.pool, { write: (client, words) => client.query(INSERT, [words]) });
  }

  async output(): Promise<readonly string[]> {
    return (await this.pool.query("SELECT word FROM words ORDER BY id")).rows.map(
      (row) => row.word,
    );
  }

  #recreate(template: string): Promise<void> {
    return this.#offline(
      `DROP DATABASE IF EXISTS ${this.name}`,
      `CREATE DATABASE ${this.name} TEMPLATE ${template}`,
    );
  }

  async #offline(...statements: readonly string[]): Promise<void> {
    await this.pool.end();
    const admin = poolOf("postgres");
    const sessions = "SELECT FROM pg_stat_activity WHERE datname = $1";
    const isUnused = async () => (await admin.query(sessions, [this.name])).rowCount === 0;
    await vi.waitUntil(isUnused, { timeout: 60_000 });
    for (const statement of statements) await admin.query(statement);
    await admin.end();
    this.pool = poolOf(this.name);
  }
}

function write(sink: stream.Sink<string>, words: string[], checkpoints): Promise<unknown> {
  const pipeline = stream.createPipeline();
  pipeline.from(stream.fromArray(words)).named("input").to(sink, "output");
  return stream.runPipeline(pipeline, { checkpoints }).done;
}

describe.skipIf(missing !== "")(`on a real server${missing}`, () => {
  beforeAll(async () => {
    server = await startPostgres({ wal_level: "logical", fsync: "off" });
  });
  afterAll(() => server.stop());

  sourceCases("postgresChanges", stream, {
    refusal: /cannot continue from the replication slot .* call dropPostgresSlot/,
    async create() {
      const database = await Database.create();
      const { name: slot } = database;
      return {
        source: () => postgresChanges(database.pool, { slot, tables: ["words"] }),
        textOf: ({ row }) => row.word,
        append: (words) => database.pool.query(INSERT, [words]),
        replace: () => database.replace(),
        empty: () => database.empty(),
        backUp: () => database.backUp(),
        startOver: () => dropPostgresSlot(database.pool, slot),
      };
    },
  });

  sinkCases("postgresSink", stream, {
    refusal: /To start over, .*clear the output and run: DELETE FROM/,
    async create() {
      const database = await Database.create();
      return Object.assign(database, {
        startOver: ({ message }: Error) =>
          database.pool.query(`TRUNCATE words; ${message.split("and run: ")[1]}`),
      });
    },
  });

  it("pipelines with their own checkpoints can share a sink's ID and its table", async () => {
    const database = await Database.create();
    const storeOf = (name: string) => postgresCheckpoints(database.pool, { name });
    for (const name of ["a", "b", "a"]) await write(database.sink(), [name], storeOf(name));
    await database.pool.query("DELETE FROM quorate_stream_checkpoints WHERE name = 'a'");
    await expect(write(database.sink(), ["a"], storeOf("a"))).rejects.toMatchObject({
      cause: { code: "incompatible-state" },
    });
    expect(await database.output()).toEqual(["a", "b"]);
  });

  it.for(["0.3.0", "this release"])(
    "containers with the same checkpoint path, which %s started, resume in any order",
    async (release) => {
      const database = await Database.create();
      const [a, b] = [new MemoryFileSystem(), new MemoryFileSystem()];
      const storeOn = (fileSystem: MemoryFileSystem) =>
        stream.fileCheckpoints({ directory: "/checkpoints", fileSystem });
      for (const disk of [a, b]) {
        if (release !== "0.3.0") await write(database.sink(), [], storeOn(disk));
        else await write(database.sink(), ["1"], Object.assign(storeOn(disk), NO_LOCATION));
      }
      for (const words of ["12", "123"]) await write(database.sink(), words.split(""), storeOn(a));
      await write(database.sink(), ["1", "2"], storeOn(b));
      expect((await database.output()).toSorted()).toEqual(["1", "1", "2", "2", "3"]);

      const withoutVolume = write(database.sink(), ["1"], storeOn(new MemoryFileSystem()));
      await expect(withoutVolume).rejects.toThrow("If that output is another pipeline's");
    },
  );

  it("subtasks commit concurrently in a database whose default is serializable", async () => {
    const database = await Database.create();
    const pool = poolOf(database.name, "-c default_transaction_isolation=serializable");
    onTestFinished(() => pool.end());
    let bothWrite = Promise.withResolvers<void>();
    let writes = 0;
    const sink = postgresSink<string>(pool, {
      async write(client, words) {
        await client.query(INSERT, [words]);
        if (++writes % 2 === 0) bothWrite.resolve();
        await bothWrite.promise;
      },
    });
    const context = { id: "output", subtasks: 2, checkpointLocation: "/checkpoints" };
    await sink.recover(context, []);
    const writers = await Promise.all(
      [0, 1].map(async (subtask) => sink.open({ ...context, subtask })),
    );
    for (const checkpointId of [1, 2, 3]) {
      bothWrite = Promise.withResolvers();
      for (const writer of writers) await writer.write(["a"]);
      await Promise.all(writers.map(async (one) => one.commit(await one.prepare(checkpointId))));
      await pool.query("ANALYZE quorate_stream_progress");
    }
    expect(await database.output()).toHaveLength(6);
  });

  it("a sink resumes after more than a year without output", async () => {
    const database = await Database.create();
    const checkpoints = postgresCheckpoints(database.pool, { name: "a" });
    for (let run = 0; run < 2; run++) await write(database.sink(), ["a"], checkpoints);
    await database.pool.query("UPDATE quorate_stream_progress SET noted_at = '2000-01-01'");
    for (const words of [["a"], ["a", "b"]]) await write(database.sink(), words, checkpoints);
    expect(await database.output()).toEqual(["a", "b"]);
  });

  it("a running sink commits nothing after the database has lost its last commit", async () => {
    const database = await Database.create();
    const context = { id: "output", subtask: 0, subtasks: 1, checkpointLocation: "/checkpoints" };
    const sink = database.sink();
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write(["a"]);
    await writer.commit(await writer.prepare(1));
    await database.pool.query("TRUNCATE words, quorate_stream_progress");
    await writer.write(["b"]);
    await expect(writer.commit(await writer.prepare(2))).rejects.toMatchObject({
      code: "transaction-lost",
    });
    expect(await database.output()).toEqual([]);
  });
});
