/**
 * Live views, a source, a sink and checkpoints for PostgreSQL. They need the `pg` package.
 *
 * @packageDocumentation
 */
export {
  postgresCheckpoints,
  type PostgresCheckpointsOptions,
} from "./connectors/postgres/postgres-checkpoints.ts";
export { postgresSink, type PostgresSinkOptions } from "./connectors/postgres/postgres-sink.ts";
export type {
  PostgresChange,
  PostgresRowChange,
  PostgresTruncation,
} from "./connectors/postgres/changes/change.ts";
export {
  dropPostgresSlot,
  postgresChanges,
  type PostgresChangesOptions,
} from "./connectors/postgres/changes/postgres-changes.ts";
export type { TimeText } from "./postgres-views/definition/columns.ts";
export { Decimal } from "./postgres-views/core/decimal.ts";
export { Opaque } from "./postgres-views/core/opaque.ts";
export { type PostgresViews, postgresViews } from "./postgres-views/run/postgres-views.ts";
export { testView, type ViewTest } from "./postgres-views/definition/test-view.ts";
export type { View } from "./postgres-views/definition/view.ts";
export type {
  KeepOptions,
  PostgresViewsOptions,
} from "./postgres-views/definition/views-options.ts";
export type { ViewsMetrics } from "./postgres-views/run/views-progress.ts";
export type { ViewsRun } from "./postgres-views/run/views-run.ts";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "./index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
