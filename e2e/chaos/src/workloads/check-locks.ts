import {
  checkLinearizability,
  type CheckResult,
  type MutexInput,
  mutexModel,
  type MutexOutput,
  type Operation,
} from "@quorate/simulation/checker";
import { type AskedWrite, checkWatched } from "./check-watched.ts";
import { GUARDED_PREFIX, parsedWrite } from "./fenced-write.ts";
import type { ToldPut } from "./prefix-watcher.ts";

/** The lock operations and writes that were recorded during a run. */
export interface LockEvidence {
  readonly operations: readonly Operation<MutexInput, MutexOutput>[];
  /** The writes requested under locks, except the rejected ones. */
  readonly asked: readonly AskedWrite[];
  /** The accepted writes, as delivered by a watch on the store. */
  readonly told: readonly ToldPut[];
}

export interface LockCheck {
  readonly check: CheckResult<MutexInput, MutexOutput>;
  readonly violations: readonly string[];
}

/**
 * Checks the clients' history and the stored writes: no lock had two holders at the same time,
 * tokens increased, and no write was accepted with an older token than an earlier write.
 */
export function checkLocks({ operations, asked, told }: LockEvidence): LockCheck {
  const check = checkLinearizability(operations, mutexModel());
  const violations: string[] = [];
  if (check.kind === "violation") {
    const { input } = check.unplaced;
    violations.push(`${check.partition}: nothing explains ${JSON.stringify(input)}`);
  }
  violations.push(...checkTokens(told));
  const named = told.map(({ value, revision }) => ({ name: parsedWrite(value).text, revision }));
  violations.push(...checkWatched(asked, named));
  return { check, violations };
}

/** Checks that each lock's tokens never decrease. `told` must be in commit order. */
function checkTokens(told: readonly ToldPut[]): string[] {
  const newest = new Map<string, bigint>();
  const violations: string[] = [];
  for (const { key, value } of told) {
    const lock = key.slice(GUARDED_PREFIX.length);
    const { token, text } = parsedWrite(value);
    const before = newest.get(lock) ?? 0n;
    if (token < before) violations.push(`${lock}: ${text} of token ${token} came after ${before}`);
    else newest.set(lock, token);
  }
  return violations;
}
