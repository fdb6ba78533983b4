import { freestWorker } from "./placement.ts";
import type { BackUp, AttemptFailed } from "./tracker-input.ts";
import type { TrackerSettings } from "./tracker-options.ts";
import type { Phase, TaskState, TrackerState } from "./tracker-state.ts";

/** The fraction of a phase's tasks that must be completed before any gets a backup. */
const MIN_COMPLETED_SHARE = 0.75;
/** A task gets a backup when it has run this many times as long as the median completed task. */
const SLOWNESS_FACTOR = 2;
/** The fraction of a phase's tasks that may have a backup concurrently. One task always may. */
const MAX_BACKUP_SHARE = 0.1;

/** Returns a failure for each attempt that has made no progress for `stalledMs`. */
export function stalled(
  state: TrackerState,
  { stalledMs }: TrackerSettings,
  nowMs: number,
): AttemptFailed[] {
  const inputs: AttemptFailed[] = [];
  for (const { kind, tasks } of [state.maps, state.reduces]) {
    for (const [task, { running }] of tasks.entries()) {
      for (const { attempt, worker, progressAtMs } of running) {
        if (nowMs - progressAtMs < stalledMs) continue;
        inputs.push({
          kind: "attempt-failed",
          worker,
          attempt: { kind, task, attempt },
          error: { code: "task-failed", message: `no progress for ${stalledMs} ms` },
          retry: true,
        });
      }
    }
  }
  return inputs;
}

/**
 * Returns the stragglers that need a backup attempt (MapReduce paper, §3.6). A task qualifies when
 * no task is idle, most are completed, and it has run much longer than their median.
 */
export function slow(state: TrackerState, settings: TrackerSettings, nowMs: number): BackUp[] {
  const { speculation, minBackupMs } = settings;
  const phase = state.maps.completed < state.maps.tasks.length ? state.maps : state.reduces;
  if (!speculation || phase.idle.length > 0) return [];
  const { length } = phase.tasks;
  if (phase.completed < Math.max(1, Math.floor(MIN_COMPLETED_SHARE * length))) return [];
  const thresholdMs = Math.max(minBackupMs, SLOWNESS_FACTOR * medianMs(phase));
  const maxBackups = Math.max(1, Math.floor(MAX_BACKUP_SHARE * length));
  let left = maxBackups - phase.tasks.filter(isBackedUp).length;
  const inputs: BackUp[] = [];
  for (const [task, each] of phase.tasks.entries()) {
    if (left <= 0) break;
    const { running } = each;
    if (running.length !== 1 || nowMs - running[0]!.startedAtMs < thresholdMs) continue;
    if (!freestWorker(state, each)) continue;
    inputs.push({ kind: "back-up", task: { kind: phase.kind, task } });
    left--;
  }
  return inputs;
}

function isBackedUp({ running }: TaskState): boolean {
  return running.length > 1;
}

function medianMs({ tasks }: Phase): number {
  const times = tasks
    .flatMap(({ status, result }) => (status === "completed" && result ? [result.tookMs] : []))
    .sort((left, right) => left - right);
  return times[Math.floor(times.length / 2)] ?? 0;
}
