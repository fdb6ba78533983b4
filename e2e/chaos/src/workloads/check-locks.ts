import {
  checkLinearizability,
  type CheckResult,
  type MutexInput,
  mutexModel,
  type MutexOutput,
  type Operation,
} from "@quorate/simulation/checker";
import { type InvokedWrite, checkWatched } from "./check-watched.ts";
import { GUARDED_PREFIX, parseWrite } from "./fenced-write.ts";
import type { WatchedPut } from "./prefix-watcher.ts";

/** The lock operations and writes that were recorded during a run. */
export interface LockEvidence {
  readonly operations: readonly Operation<MutexInput, MutexOutput>[];
  /** The writes requested under locks, except the rejected ones. */
  readonly invoked: readonly InvokedWrite[];
  /** The accepted writes, as delivered by a watch on the store. */
  readonly watched: readonly WatchedPut[];
}

export interface LockCheck {
  readonly check: CheckResult<MutexInput, MutexOutput>;
  readonly violations: readonly string[];
}

/**
 * Checks the clients' history and the stored writes: no lock had two holders at the same time,
 * tokens increased, and no write was accepted with an older token than an earlier write.
 */
export function checkLocks({ operations, invoked, watched }: LockEvidence): LockCheck {
  const check = checkLinearizability(operations, mutexModel());
  const violations: string[] = [];
  if (check.kind === "violation") {
    const { input } = check.unplaced;
    violations.push(`${check.partition}: cannot linearize ${JSON.stringify(input)}`);
  }
  violations.push(...checkTokens(watched));
  const named = watched.map(({ value, revision }) => ({ name: parseWrite(value).text, revision }));
  violations.push(...checkWatched(invoked, named));
  return { check, violations };
}

/** Checks that each lock's tokens never decrease. `watched` must be in commit order. */
function checkTokens(watched: readonly WatchedPut[]): string[] {
  const highestTokens = new Map<string, bigint>();
  const violations: string[] = [];
  for (const { key, value } of watched) {
    const lock = key.slice(GUARDED_PREFIX.length);
    const { token, text } = parseWrite(value);
    const highest = highestTokens.get(lock) ?? 0n;
    if (token < highest)
      violations.push(`${lock}: ${text} with token ${token} was accepted after token ${highest}`);
    else highestTokens.set(lock, token);
  }
  return violations;
}
