/**
 * Schedules the deletion of expired decisions and tombstones. A pass reads all retained keys, so it
 * runs only ten times per retention period: the cost per key is then constant.
 */
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Decisions } from "./decisions.ts";
import type { Recovery } from "./recovery.ts";
import type { Sagas } from "./saga/sagas.ts";

export interface PruningOptions {
  readonly decisions: Decisions;
  readonly recovery: Recovery;
  readonly sagas: Sagas;
  readonly keepMs: number;
  readonly resolveEveryMs: number;
  readonly report: (error: unknown) => void;
  readonly clock: Clock;
}

const PASSES_PER_KEEP = 10;
/** Longest time between two checks of whether a pass is due. */
const CHECK_MS = 600_000;

/** A cancel that finds no record leaves a tombstone, which rejects a late `try` for this long. */
export const TOMBSTONE_MS: number = 7 * 24 * 3_600_000;

/** The start of each pool's last pass over its tombstones. */
const tombstonePassMs = new WeakMap<object, number>();

/**
 * Starts `pass` if it is due, in the background so that it cannot delay recovery. Participants call
 * this from `inDoubt`, because one behind `serveActions` has no coordinator in its process.
 *
 * @param pass Deletes the pool's tombstones that are older than `TOMBSTONE_MS`.
 */
export function pruneTombstonesIfDue(pool: object, pass: () => Promise<void>): void {
  const nowMs = systemClock.now();
  if (nowMs - (tombstonePassMs.get(pool) ?? -Infinity) < TOMBSTONE_MS / PASSES_PER_KEEP) return;
  tombstonePassMs.set(pool, nowMs);
  // Tombstones that remain after a failure are harmless, and the next pass deletes them.
  void pass().catch((err: unknown) =>
    emitWarning("QUORATE_PRUNING_FAILED", `cannot delete old tombstones: ${messageOf(err)}`, {
      err,
    }),
  );
}

/**
 * Prunes decisions until `signal` aborts. A marker in the store records each pass, so other
 * processes, and this one after a restart, skip it.
 */
export async function prunePeriodically(
  options: PruningOptions,
  signal: AbortSignal,
): Promise<void> {
  const { keepMs, resolveEveryMs, report, clock } = options;
  if (keepMs === Infinity) return;
  const periodMs = Math.max(keepMs / PASSES_PER_KEEP, resolveEveryMs);
  while (!signal.aborted) {
    const marker = `pruned/${Math.floor(clock.wallTime() / periodMs)}`;
    await pruneOnce(options, marker, signal).catch(report);
    await pause(clock, Math.min(periodMs, CHECK_MS), [signal]);
  }
}

async function pruneOnce(
  { decisions, recovery, sagas, keepMs }: PruningOptions,
  marker: string,
  signal: AbortSignal,
): Promise<void> {
  if ((await decisions.find([marker])) !== undefined || signal.aborted) return;
  // Every participant must respond: one that is unreachable may still need any decision. A decision
  // is younger than its branches. So for a branch younger than half of `keepMs`, it cannot expire
  // during this pass, provided that the pass takes less than the other half.
  const old = (await recovery.branches()).filter(({ ageMs }) => ageMs >= keepMs / 2);
  const retained = [...old.map(({ id }) => id), ...(await sagas.retainedPrefixes(keepMs))];
  if (signal.aborted) return;
  if (decisions.prune) await decisions.prune("", keepMs, retained);
  else if (retained.length === 0) await decisions.forget("", keepMs);
  if (!signal.aborted) await decisions.decide([marker], "pruned");
}
