/** The situations that a set of runs must cover. */
export const MAPREDUCE_COVERAGE = [
  "jobs finished",
  "jobs failed",
  "map-only jobs",
  "chains finished",
  "masters restarted in a later step",
  "steps that could not start",
  "intermediate results removed",
  "workers joined",
  "workers lost",
  "attempts failed",
  "attempts that ended after their worker was declared dead",
  "fetches failed",
  "maps rerun",
  "backups",
  "commits",
  "commits failed",
  "commits repeated",
  "masters restarted",
  "masters whose journal failed",
  "two concurrent masters",
  "segments corrupted",
  "settled",
] as const;

export type MapReduceCoverage = (typeof MAPREDUCE_COVERAGE)[number];
