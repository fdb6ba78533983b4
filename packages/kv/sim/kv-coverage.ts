/** The situations that a campaign must exercise. */
export const KV_COVERAGE = [
  "elections",
  "failovers during a write",
  "restarts",
  "snapshots taken",
  "snapshots received",
  "snapshots corrupted before their restore",
  "retried writes",
  "batches",
  "retried batches",
  "unknown outcomes",
  "sessions expired",
  "linearizable reads",
  "deletes",
  "compare-and-sets that changed",
  "compare-and-sets that failed",
  "keys retired",
  "unknown inserts that were applied",
  "checked histories",
  "revisions watched",
  "watches compacted",
  "events watched",
  "fragments watched",
  "client watches resumed",
  "client watches compacted",
  "client watches unavailable",
  "cache changes",
  "cache reloads",
  "cache syncs",
  "caches stale",
  "leases granted",
  "leases kept",
  "leases lost",
  "leases gone",
  "list transactions",
  "backups",
  "backups restarted",
  "revisions restored",
] as const;

/** The coverage that the state machines report. */
export type StoreCoverage = "revisions watched" | "watches compacted";

/** The coverage that the logs report. */
export type LogCoverage = "retried writes" | "batches" | "retried batches" | "sessions expired";

export type KvCoverage = (typeof KV_COVERAGE)[number];
