import { isHealthy } from "./cut-off.ts";
import type { TaskId } from "./task-ledger.ts";
import type { TrackerState, TaskState, WorkerState } from "./tracker-state.ts";

/**
 * Maximum number of idle tasks to search for one with local data. Without a limit, a worker that
 * has no local data would make every scheduling step linear in the size of the job.
 */
const LOCALITY_WINDOW = 1_024;

/** Whether attempts may start on the worker. An excluded one is used only as a last resort. */
function isUsable({ workers }: TrackerState, worker: WorkerState): boolean {
  return isHealthy(worker) || (!worker.isMissing && !workers.some(isHealthy));
}

function hasFreeSlot(state: TrackerState, worker: WorkerState): boolean {
  return worker.busy < worker.slots && isUsable(state, worker);
}

/** Whether the task may start on the worker. Workers where it failed are used as a last resort. */
function mayRun(state: TrackerState, task: TaskState, worker: WorkerState): boolean {
  if (!hasFreeSlot(state, worker)) return false;
  if (task.running.some((attempt) => attempt.worker === worker.id)) return false;
  if (!task.failedOn.includes(worker.id)) return true;
  return !state.workers.some(
    (other) => isUsable(state, other) && !task.failedOn.includes(other.id),
  );
}

/** Returns the eligible worker with the most free slots. Ties go to the one that joined first. */
export function freestWorker(state: TrackerState, task: TaskState): WorkerState | undefined {
  let freest: WorkerState | undefined;
  for (const worker of state.workers) {
    if (!mayRun(state, task, worker)) continue;
    if (!freest || worker.slots - worker.busy > freest.slots - freest.busy) freest = worker;
  }
  return freest;
}

/** Returns the first idle map task whose split is local to the worker (MapReduce paper, §3.4). */
function localTask(state: TrackerState, worker: WorkerState): number | undefined {
  const { idle, tasks } = state.maps;
  if (!hasFreeSlot(state, worker)) return undefined;
  for (let at = 0; at < idle.length && at < LOCALITY_WINDOW; at++) {
    const task = tasks[idle[at]!]!;
    if (task.hosts.includes(worker.host) && mayRun(state, task, worker)) return idle[at];
  }
  return undefined;
}

/** A task to start, and its worker. */
export interface Placement {
  readonly task: TaskId;
  readonly worker: WorkerState;
}

/**
 * Yields the tasks to start now: maps with local data first, then other maps, and reduces only
 * after all maps are completed. The caller must apply each placement before requesting the next.
 */
export function* placements(state: TrackerState): Generator<Placement> {
  const { maps, reduces, workers } = state;
  const anyFreeSlot = (): boolean => workers.some((worker) => hasFreeSlot(state, worker));
  if (!anyFreeSlot()) return;
  for (const worker of workers) {
    let task = localTask(state, worker);
    for (; task !== undefined; task = localTask(state, worker)) {
      yield { task: { kind: "map", task }, worker };
    }
  }
  const { kind, tasks, idle } = maps.completed === maps.tasks.length ? reduces : maps;
  for (let at = 0; at < idle.length && anyFreeSlot();) {
    const task = idle[at]!;
    const worker = freestWorker(state, tasks[task]!);
    if (worker) yield { task: { kind, task }, worker };
    else at++;
  }
}
