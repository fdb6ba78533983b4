/** Events that the register's simulation must exercise. */
export const REGISTER_COVERAGE = [
  "restarts",
  "failed storages",
  "reads",
  "updates",
  "deletes",
  "compare-and-sets that changed",
  "compare-and-sets that failed",
  "unknown outcomes",
  "lost-track outcomes",
  "promises kept",
  "keys garbage-collected",
  "states read from disk",
  "logs cleaned",
  "keys retired",
  "changes of members",
  "chosen values checked after a change",
  "later pages of a scan",
  "logs cleaned during a scan",
  "runs with limited bandwidth",
  "membership changes not committed",
  "nodes without a vote",
  "checked histories",
] as const;

export type RegisterCoverage = (typeof REGISTER_COVERAGE)[number];
