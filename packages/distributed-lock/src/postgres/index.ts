/**
 * Stores locks in PostgreSQL 13 or later, through `pg` or postgres.js. Works behind PgBouncer.
 *
 * @packageDocumentation
 */
import { validate } from "../store/backend-options.ts";
import type { CoordinationStore } from "../store/coordination-store.ts";
import type { PostgresJsSql, PostgresPool } from "./clients.ts";
import {
  DEFAULT_SCHEMA,
  DEPENDENCY_RULES,
  OPTION_RULES,
  type PostgresStoreDependencies,
  type PostgresStoreOptions,
  SCHEMA_RULE,
} from "./options.ts";
import { PostgresStore } from "./postgres-store.ts";
import { schemaOf } from "./schema.ts";
import { selectDriver } from "./select-driver.ts";

export type {
  PostgresClient,
  PostgresJs,
  PostgresJsSql,
  PostgresNotification,
  PostgresPool,
  PostgresResult,
} from "./clients.ts";
export type { PostgresStoreDependencies, PostgresStoreOptions } from "./options.ts";
export { StoreError, type StoreErrorCode } from "../store/store-error.ts";

/**
 * Creates a store in a PostgreSQL database. `client` must connect to the primary. The store opens
 * its own connections with the same settings, so renewals never wait behind your queries. `stop()`,
 * or its alias `close()`, closes those connections and leaves `client` open.
 *
 * Waiters are served in order of arrival, and sessions expire by the server's wall clock. The
 * option `failover` determines `guarantees.fencing` and `guarantees.quorum`.
 *
 * @param client A `pg.Pool`, or the `sql` function of postgres.js.
 * @throws StoreError `invalid-option` for any other client, or an invalid option.
 */
export function createPostgresStore(
  client: PostgresPool | PostgresJsSql,
  options?: PostgresStoreOptions,
  dependencies?: PostgresStoreDependencies,
): CoordinationStore & AsyncDisposable & { close(): Promise<void>; stop(): Promise<void> } {
  const owner = "createPostgresStore";
  const [settings, { clock, postgres }] = validate.withDependencies(
    owner,
    options,
    OPTION_RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  return new PostgresStore(selectDriver(client, postgres), settings, clock);
}

/**
 * Returns the SQL that creates or upgrades the schema, for use in your own migrations. Run it as
 * one query or in one transaction. It is idempotent, and safe to run concurrently.
 */
export function postgresSchema(schema: string = DEFAULT_SCHEMA): string {
  validate.argument("schema", schema, SCHEMA_RULE);
  return schemaOf(schema);
}
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
