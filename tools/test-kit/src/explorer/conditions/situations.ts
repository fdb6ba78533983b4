/** The situations in which the conditions apply. A sampled target must reach all of them. */
export const SITUATIONS = [
  "elections",
  "entries applied",
  "messages of an earlier term released",
  "reads confirmed",
  "reads at a deposed leader",
  "reads during a change",
  "reads with a learner's reply",
  "entries acknowledged by a learner",
  "leaders elected by a transfer",
  "changes completed",
  "elections during a change",
  "snapshots restored",
  "snapshots behind a later configuration",
  "entries read back from disk",
  "durable machines ahead of their log",
  "crashes within a write",
  "recoveries of the real storage",
] as const;

export const LEASE_SITUATIONS = [
  "reads by lease",
  "reads after a transfer ended the lease",
  "later terms heard during a granted lease",
  "restarts during a granted lease",
] as const;

export type Situation = (typeof SITUATIONS)[number] | (typeof LEASE_SITUATIONS)[number];

/** Counts an occurrence of a situation. */
export type Cover = (situation: Situation, count?: number) => void;
