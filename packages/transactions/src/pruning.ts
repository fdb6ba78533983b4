/**
 * Deletes expired decisions. A pass reads all retained keys, so it runs only ten times per
 * `keepMs`: the cost per decision is then constant. A marker in the store records the pass, so
 * other processes, and this one after a restart, skip it.
 */
import { type Clock, pause } from "@quorate/runtime";
import type { Decisions } from "./decisions.ts";
import type { Recovery } from "./recovery.ts";
import type { Sagas } from "./saga/sagas.ts";
import { TransactionsError } from "./transactions-error.ts";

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
/** With more old branches and sagas than this, nothing is pruned. */
const MAX_RETAINED_PREFIXES = 10_000;

/** Runs until `signal` aborts. */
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
  // Every participant must respond: one that is unreachable may still need any decision. A
  // decision is younger than its branches, and half of `keepMs` is the margin for a slow pass.
  const old = (await recovery.branches()).filter(({ ageMs }) => ageMs >= keepMs / 2);
  const retained = [...old.map(({ id }) => id), ...(await sagas.retainedPrefixes(keepMs))];
  if (retained.length > MAX_RETAINED_PREFIXES) {
    const message = "no decisions are pruned until the old branches and sagas are resolved";
    throw new TransactionsError("unsuitable", `${message}: there are too many to retain`);
  }
  if (signal.aborted) return;
  if (decisions.prune) await decisions.prune("", keepMs, retained);
  else if (retained.length === 0) await decisions.forget("", keepMs);
  if (!signal.aborted) await decisions.decide([marker], "pruned");
}
