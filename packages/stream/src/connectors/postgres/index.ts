/**
 * Live views, a source, a sink and checkpoints for PostgreSQL. They need the `pg` package.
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
export type { TimeText } from "./views/columns.ts";
export { Decimal } from "./views/core/decimal.ts";
export { Opaque } from "./views/core/opaque.ts";
export { type PostgresViews, postgresViews } from "./views/postgres-views.ts";
export { testView, type ViewTest } from "./views/test-view.ts";
export type { View } from "./views/view.ts";
export type { KeepOptions, PostgresViewsOptions } from "./views/views-options.ts";
export type { ViewsMetrics } from "./views/views-progress.ts";
export type { ViewsRun } from "./views/views-run.ts";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
