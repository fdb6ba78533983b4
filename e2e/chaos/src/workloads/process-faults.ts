import { canPause, type SupervisedProcess } from "@quorate/cluster/internal";
import { integerBetween, pick, type Random } from "@quorate/runtime";
import { pause } from "../pause.ts";

/** The numbers of faults injected into a workload's own processes. */
export interface ProcessFaultCounts {
  killed: number;
  paused: number;
}

export interface ProcessNemesisOptions {
  readonly processes: readonly Pick<SupervisedProcess, "isUp" | "kill" | "pause" | "resume">[];
  /** The probability that a fault is a kill instead of a pause. */
  readonly killProbability: number;
  /** The range of a pause's duration. */
  readonly pausedMs: { readonly min: number; readonly max: number };
  /** Incremented for each fault. */
  readonly counts: ProcessFaultCounts;
  readonly random: Random;
}

/** Time between faults. Long enough for a checkpoint or two, and for a restart after a kill. */
const QUIET_MS = { min: 1_000, max: 5_000 };

/** Kills or pauses one process at a time, at random, until `signal` aborts. None stays paused. */
export async function runProcessNemesis(
  { processes, killProbability, pausedMs, counts, random }: ProcessNemesisOptions,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    await pause(integerBetween(random, QUIET_MS.min, QUIET_MS.max), signal);
    if (signal.aborted) return;
    const victim = pick(random, processes);
    const isKill = random.next() < killProbability || !canPause();
    const durationMs = integerBetween(random, pausedMs.min, pausedMs.max);
    if (!victim.isUp) continue; // the process is still starting
    if (isKill) {
      counts.killed++;
      victim.kill();
      continue;
    }
    counts.paused++;
    victim.pause();
    await pause(durationMs, signal);
    victim.resume();
  }
}
