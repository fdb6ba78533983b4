import type { SupervisedProcess } from "@quorate/cluster";
import { integerBetween, type Random } from "@quorate/runtime";
import { pause } from "../pause.ts";

/** The numbers of faults injected into the streaming process. */
export interface StreamerFaultCounts {
  killed: number;
  paused: number;
}

/** Time between faults. Long enough for a checkpoint or two, and for a restart after a kill. */
const QUIET_MS = { min: 1_000, max: 5_000 };
/**
 * Pause duration. Can exceed the checkpoint interval, the store's timeout, and the heartbeat
 * timeout after which the process is reported as `silent`.
 */
const PAUSED_MS = { min: 200, max: 8_000 };
const KILL_PROBABILITY = 0.5;

/** Kills or pauses the streaming process at random until `signal` aborts, then lets it run. */
export async function runStreamerNemesis(
  streamer: Pick<SupervisedProcess, "isUp" | "kill" | "pause" | "resume">,
  counts: StreamerFaultCounts,
  random: Random,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    await pause(integerBetween(random, QUIET_MS.min, QUIET_MS.max), signal);
    if (signal.aborted) return;
    const isKill = random.next() < KILL_PROBABILITY;
    const pausedMs = integerBetween(random, PAUSED_MS.min, PAUSED_MS.max);
    if (!streamer.isUp) continue; // the process is still starting
    if (isKill) {
      counts.killed++;
      streamer.kill();
      continue;
    }
    counts.paused++;
    streamer.pause();
    await pause(pausedMs, signal);
    streamer.resume();
  }
}
