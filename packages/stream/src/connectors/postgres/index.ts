/**
 * A sink for PostgreSQL. It needs the `pg` package.
 *
 * @packageDocumentation
 */
export { postgresCheckpoints, type PostgresCheckpointsOptions } from "./postgres-checkpoints.ts";
export { postgresSink, type PostgresSinkOptions } from "./postgres-sink.ts";
export type { PostgresChange, PostgresRowChange, PostgresTruncation } from "./changes/change.ts";
export {
  dropPostgresSlot,
  postgresChanges,
  type PostgresChangesOptions,
} from "./changes/postgres-changes.ts";
