import type { Shape } from "../definition/shape.ts";
import type { Hold, LongRun, RanBatch } from "../entries/entry.ts";

/** A replica's bookkeeping. Snapshots store it, so a field that was added later is optional. */
export interface Progress {
  /** The log index of the last entry. */
  index: number;
  /** The log index of the last entry that changed what a round may assume. */
  revision?: number;
  /** The version of the state; 0 until the first state is installed. */
  version: number;
  /** The names of the properties that nodes have declared in their `state` option. */
  declared?: readonly string[] | undefined;
  /** The shapes of those options, merged. Release 0.3.0 recorded none. */
  shape?: Shape | undefined;
  timeMs: number;
  /** The first part of a mark. */
  epoch?: number;
  /** The last applied sequence number of each caller, least recently active first. */
  readonly sequences: Map<string, number>;
  hold?: (Pick<Hold, "by" | "forMs"> & { readonly index: number }) | undefined;
  longRun?: LongRun & { readonly index: number };
  /** The pieces of a divided entry that have arrived. */
  pieces?: { readonly id: string; readonly bytes: Uint8Array[] } | undefined;
  isRestored?: boolean;
  /** The store ID, under its stored name. A migration, a recovery and a restore all retain it. */
  history?: string;
  /** Identifies the last change of the state, a timer or a key. Absent while the initial state is unchanged. */
  lastChange?: string;
  /**
   * The sum of `sequences`, as long as only timers have made changes. A boolean would not do: an earlier
   * release copied unknown fields into its snapshots unchanged, even after it had applied other
   * calls. The sum then no longer matches, which `isUsed` detects.
   */
  timerSequences?: number;
  /** In a log of calls, the number of them that checkpoints or an installed state have covered. */
  verified: number;
}

/**
 * Number of callers (clients, or runs of nodes) whose last sequence number is retained. A retry can
 * be applied twice only if this many others have made calls in between.
 */
const MAX_CALLERS = 10_000;

export function recordBatch(
  progress: Progress,
  { caller, sequence, timeMs, hasOnlyTimers, changedBy, keys }: Omit<RanBatch, "calls">,
): void {
  const { sequences } = progress;
  const isUnused = hasOnlyTimers && !isUsed(progress);
  sequences.delete(caller);
  sequences.set(caller, sequence);
  if (sequences.size > MAX_CALLERS) sequences.delete(sequences.keys().next().value!);
  if (isUnused) progress.timerSequences = sumOf(sequences);
  else if (progress.timerSequences) delete progress.timerSequences;
  progress.timeMs = timeMs;
  if (changedBy.length > 0 || keys?.length) progress.lastChange = `${caller}#${sequence}`;
}

export function recordLongRun(progress: Progress, run: LongRun | undefined): void {
  if (run && (progress.longRun?.index ?? 0) <= run.after)
    progress.longRun = { ...run, index: progress.index };
}

/** Ends the long run whose subject a round has rejected. A timer can then be run again. */
export function resetLongRun(progress: Progress): void {
  const { longRun, index } = progress;
  if (longRun) progress.longRun = { ...longRun, isRunning: false, unfinished: 0, index };
}

/** Whether a call other than a timer's has made a change, or a backup restored. */
export function isUsed({ sequences, timerSequences, isRestored = false }: Progress): boolean {
  if (isRestored || sequences.size === 0) return isRestored;
  return timerSequences === undefined || timerSequences !== sumOf(sequences);
}

function sumOf(sequences: Progress["sequences"]): number {
  return [...sequences.values()].reduce((sum, sequence) => sum + sequence, 0);
}
