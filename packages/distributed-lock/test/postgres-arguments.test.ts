import { Redis } from "ioredis";
import pg from "pg";
import postgres from "postgres";
import { createClient } from "redis";
import { describe, expect, it } from "vitest";
import { createPostgresStore, postgresSchema } from "../src/postgres/index.ts";

const method = (): void => {};
const URL_WITH_PASSWORD = "postgres://app:hunter2@127.0.0.1/shop";

function invalidOption(text: string): unknown {
  const message: unknown = expect.stringContaining(text);
  return expect.objectContaining({ code: "invalid-option", message });
}

describe("createPostgresStore", () => {
  it.each<[string, () => unknown]>([
    ["a pg.Client; pass new pg.Pool", () => new pg.Client()],
    ["a client checked out of", () => Object.assign(new pg.Client(), { release: method })],
    ["a connection string", () => URL_WITH_PASSWORD],
    ["a connection string", () => new URL(URL_WITH_PASSWORD)],
    ["a plain object", () => ({ connectionString: URL_WITH_PASSWORD })],
    ["a Redis client; use createRedisStore", () => createClient()],
    ["a Redis client; use createRedisStore", () => new Redis({ lazyConnect: true })],
    ["a Knex instance", () => Object.assign(() => {}, { queryBuilder: method, raw: method })],
    ["a Prisma client", () => ({ $queryRaw: method })],
    [
      "a TypeORM data source",
      () => ({ query: method, connect: method, createQueryRunner: method }),
    ],
    ["a promise", () => Promise.resolve()],
    ["a function", () => postgres],
    ["an instance of Map", () => new Map()],
    ["undefined", () => undefined],
  ])("rejects %s", (name, create) => {
    const attempt = (): unknown => createPostgresStore(create() as never);
    expect(attempt).toThrow(invalidOption(`not ${name}`));
    expect(attempt).not.toThrow(/hunter2/);
  });

  it("rejects a custom pool of one connection, which it would take from the application", () => {
    const pool = { query: method, connect: method, options: { max: 1 } };
    expect(() => createPostgresStore(pool as never)).toThrow(invalidOption("at least 2, not 1"));
  });

  it.each([
    [{ failover: "sync" }, 'failover must be "none" or'],
    [{ failOver: "none" }, "unknown option"],
    [{ shema: "billing" }, "unknown option"],
    [{ createSchema: "false" }, "createSchema must be true or false"],
    [{ maxConnections: 0 }, "maxConnections must be an integer of at least 1"],
    [{ requestTimeoutMs: "3000" }, "requestTimeoutMs must be"],
  ])("rejects the options %o", (options, message) => {
    const attempt = (): unknown => createPostgresStore(new pg.Pool(), options as never);
    expect(attempt).toThrow(invalidOption(message));
  });

  it("rejects a schema name that is unsafe in SQL or too long for a channel name", () => {
    for (const schema of ["", "1a", "Locks", 'a"b', "a".repeat(27)]) {
      expect(() => createPostgresStore(new pg.Pool(), { schema })).toThrow(/schema must be/);
      expect(() => postgresSchema(schema)).toThrow(/schema must be/);
    }
  });

  it.each([
    [undefined, { fencing: false, quorum: false }],
    ["asynchronous", { fencing: false, quorum: false }],
    ["none", { fencing: true, quorum: false }],
    ["synchronous", { fencing: true, quorum: true }],
  ] as const)("derives its guarantees from failover: %s", (failover, guarantees) => {
    const options = failover ? { failover } : {};
    expect(createPostgresStore(new pg.Pool(), options).guarantees).toMatchObject(guarantees);
  });
});
