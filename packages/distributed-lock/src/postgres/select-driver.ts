import { outliveErrors } from "../store/outlive-errors.ts";
import { StoreError } from "../store/store-error.ts";
import { hasMethods } from "../store/wrong-client.ts";
import type { PostgresJs, PostgresJsSql, PostgresPool } from "./clients.ts";
import type { Driver } from "./connection.ts";
import { createBorrowingDriver, createPgDriver, type PgPool } from "./pg-driver.ts";
import { createPostgresJsDriver } from "./postgres-js-driver.ts";

const NEW_POOL = "pass new pg.Pool({ connectionString })";

/** Objects that people pass by mistake: methods that identify one, its name, and what to do. */
const UNSUPPORTED: readonly (readonly [methods: string[], name: string, advice: string])[] = [
  [["then"], "a promise", "await it first"],
  [["escapeLiteral", "release"], "a client checked out of a pg.Pool", "pass the pool itself"],
  [["escapeLiteral", "connect"], "a pg.Client", `${NEW_POOL} with the same settings`],
  [["unsafe", "savepoint"], "a postgres.js transaction", "pass the sql that postgres() returned"],
  [["unsafe", "release"], "a reserved connection", "pass the sql that postgres() returned"],
  [["queryBuilder", "raw"], "a Knex instance", NEW_POOL],
  [["$queryRaw"], "a Prisma client", NEW_POOL],
  [["selectDistinct"], "a Drizzle database", "pass db.$client"],
  [["selectFrom"], "a Kysely instance", "pass the pool that you gave to its dialect"],
  [["createQueryRunner"], "a TypeORM data source", "pass dataSource.driver.master"],
  [["getQueryInterface"], "a Sequelize instance", NEW_POOL],
  [["oneOrNone"], "a pg-promise database", "pass db.$pool"],
  [["oneFirst"], "a Slonik pool", NEW_POOL],
  [["escapeId"], "a MySQL client", "this store needs PostgreSQL"],
  [["sendCommand"], "a Redis client", "use createRedisStore"],
];

/** Returns the driver for a supported client. Throws `invalid-option` for any other value. */
export function selectDriver(client: unknown, postgres: PostgresJs | undefined): Driver {
  if (hasMethods(client, ["unsafe", "listen", "end"])) {
    return createPostgresJsDriver(client as PostgresJsSql, postgres);
  }
  const mistake = UNSUPPORTED.find(([methods]) => hasMethods(client, methods));
  if (mistake) throw unsupportedClient(mistake[1], mistake[2]);
  if (!hasMethods(client, ["query", "connect"]))
    throw unsupportedClient(describe(client), NEW_POOL);
  const pool = client as PostgresPool;
  outliveErrors(pool);
  const isPgPool = hasMethods(client, ["Client", "emit"]) && pool.options !== undefined;
  return isPgPool ? createPgDriver(pool as PgPool) : createBorrowingDriver(pool);
}

/** Never prints the value, which may contain a password. */
function describe(value: unknown): string {
  if (typeof value === "string" || value instanceof URL) return "a connection string";
  if (value === undefined || value === null) return String(value);
  if (typeof value !== "object") return `a ${typeof value}`;
  const name: unknown = value.constructor?.name;
  return typeof name === "string" && name !== "Object" && name !== ""
    ? `an instance of ${name}`
    : "a plain object";
}

function unsupportedClient(name: string, advice: string): StoreError {
  return new StoreError(
    "invalid-option",
    `createPostgresStore takes a pg.Pool or the sql of postgres.js, not ${name}; ${advice}`,
  );
}
