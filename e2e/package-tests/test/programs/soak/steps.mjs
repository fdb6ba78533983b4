import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";

/** Outlives every call, like an application's shutdown signal, so a forgotten listener stays. */
export const { signal } = new AbortController();

/** Makes a replicated log reach its limits within N cycles. */
export const SMALL_LOG = {
  snapshotAfterBytes: 16_384,
  catchUpEntries: 10,
  sessions: { maxSessions: 20 },
};

/** Returns `count` names that no other cycle uses. */
export function namesOf(id, count) {
  return Array.from({ length: count }, (_, at) => `name-${id}-${at}`);
}

export async function committed(call) {
  const outcome = await call;
  assert.equal(outcome.kind, "committed", outcome.reason);
}

/** The drill's time limit ends a wait for a condition that never holds. */
export async function until(condition) {
  while (!(await condition())) await setTimeout(5);
}
