/** Situations that a simulation campaign must exercise. */
export const WAL_COVERAGE = [
  "recoveries",
  "clean closes",
  "torn tails discarded",
  "leftover files removed",
  "multi-segment logs",
  "truncations",
  "records dropped",
  "resets",
  "rejected appends",
  "failed logs",
  "failed opens",
  "corruption after a failed open",
  "corruption found on open",
  "corruption found by a read",
  "harmless corruption",
] as const;

export type WalCoverage = (typeof WAL_COVERAGE)[number];
