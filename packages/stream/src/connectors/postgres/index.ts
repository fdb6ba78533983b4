/**
 * A sink for PostgreSQL. It needs the `pg` package.
 *
 * @packageDocumentation
 */
export { postgresSink, type PostgresSinkOptions } from "./postgres-sink.ts";
