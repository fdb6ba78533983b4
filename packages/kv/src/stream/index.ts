/**
 * A key-value store as a source and a sink of `@quorate/stream`.
 *
 * @packageDocumentation
 */
export { kvSink, type KvSinkOptions } from "./kv-sink.ts";
export { kvSource, type KvSourceOptions } from "./kv-source.ts";
export { KvTables, type KvTablesOptions, type ReadRow, type TableRow } from "./kv-tables.ts";
