import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import {
  BACKEND_OPTION_RULES,
  type BackendOptions,
  CLOCK_RULES,
} from "../store/backend-options.ts";
import type { PostgresJs } from "./clients.ts";

/** Options for `createPostgresStore`. */
export interface PostgresStoreOptions extends BackendOptions {
  /**
   * The schema that holds the store's tables and functions: a lower-case letter, followed by up to
   * 25 lower-case letters, digits and underscores. Locks in different schemas are independent.
   *
   * @default "quorate_locks"
   */
  readonly schema?: string;
  /**
   * Whether the store creates or upgrades the schema when it connects. If false, run the SQL from
   * `postgresSchema()` yourself. If the role may not upgrade an existing schema, locks still work
   * and only `locks.once` fails.
   *
   * @default true
   */
  readonly createSchema?: boolean;
  /**
   * Declares which server can take over when the primary fails. The store cannot detect this, and
   * derives `guarantees` from it.
   *
   * - `none`: only a server that starts from the same disk.
   * - `synchronous`: only a standby that has every commit (`synchronous_standby_names` is set).
   * - `asynchronous`: a standby that may be missing the latest commits. After a failover, two
   *   clients may hold a lock, and fencing tokens may repeat.
   *
   * @default "asynchronous"
   */
  readonly failover?: "none" | "synchronous" | "asynchronous";
  /**
   * Accepts `atMostOnce` in `locks.once` although a failover can start a tick twice.
   *
   * @default false
   */
  readonly allowLostTicks?: boolean;
  /**
   * Maximum number of connections that the store opens for queries, in addition to those of your
   * pool. With 2 or more, one is reserved for renewals. `LISTEN` uses one further connection.
   *
   * @default 4
   */
  readonly maxConnections?: number;
  /**
   * Whether waiters are woken by `LISTEN` or by polling, at intervals of 4 to 100 ms. By default
   * the store listens on a direct connection, and polls behind a pooler. Set this to true only if
   * the pooler gives each client a fixed server connection, like PgBouncer in session mode.
   */
  readonly listen?: boolean;
}

/** Collaborators of the store other than its client. */
export interface PostgresStoreDependencies {
  /**
   * Drives timeouts and polling. Sessions expire by the server's clock.
   *
   * @default systemClock
   */
  readonly clock?: Clock;
  /**
   * The default export of postgres.js, with which the store opens its connections when given an
   * `sql`. Needed only if `import("postgres")` cannot find the package.
   */
  readonly postgres?: PostgresJs;
}

export const DEFAULT_SCHEMA = "quorate_locks";

/** The name appears unquoted in SQL, and starts channel names, which are limited to 63 bytes. */
export const SCHEMA_RULE: Rule = {
  expected: "a lower-case letter followed by up to 25 lower-case letters, digits and underscores",
  accepts: (value) => typeof value === "string" && /^[a-z][a-z0-9_]{0,25}$/.test(value),
};

export const OPTION_RULES: OptionRules<PostgresStoreOptions> = {
  ...BACKEND_OPTION_RULES,
  schema: SCHEMA_RULE,
  createSchema: is.boolean,
  failover: is.oneOf("none", "synchronous", "asynchronous"),
  allowLostTicks: is.boolean,
  maxConnections: is.integer({ min: 1 }),
  listen: is.boolean,
};

export const DEPENDENCY_RULES: OptionRules<PostgresStoreDependencies> = {
  ...CLOCK_RULES,
  postgres: is.function,
};
