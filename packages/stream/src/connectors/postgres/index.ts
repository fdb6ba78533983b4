/**
 * A sink for PostgreSQL. It needs the `pg` package.
 *
 * @packageDocumentation
 */
export { postgresCheckpoints, type PostgresCheckpointsOptions } from "./postgres-checkpoints.ts";
export { postgresSink, type PostgresSinkOptions } from "./postgres-sink.ts";
