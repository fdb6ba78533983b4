import type { TaskReport } from "../task-report.ts";
import type { AttemptId, TaskKind } from "./attempt.ts";
import type {
  Phase,
  RunningAttempt,
  TaskState,
  TrackerState,
  WorkerState,
} from "./tracker-state.ts";

/** Identifies a task, independent of its attempts. */
export type TaskId = Omit<AttemptId, "attempt">;

/** The transitions of task state. Each one keeps the counts and idle lists consistent. */
export class TaskLedger<M extends TaskReport> {
  readonly state: TrackerState<M>;

  constructor(state: TrackerState<M>) {
    this.state = state;
  }

  get phases(): readonly Phase[] {
    return [this.state.maps, this.state.reduces];
  }

  phase(kind: TaskKind): Phase {
    return this.state[kind === "map" ? "maps" : "reduces"];
  }

  task({ kind, task }: TaskId): TaskState | undefined {
    return this.phase(kind).tasks[task];
  }

  running(worker: string, id: AttemptId): RunningAttempt | undefined {
    return this.task(id)?.running.find(
      ({ attempt, worker: where }) => attempt === id.attempt && where === worker,
    );
  }

  /** Starts the task's next attempt on the worker, and returns the attempt's number. */
  begin({ kind, task: number }: TaskId, worker: WorkerState, nowMs: number): number {
    const { tasks, idle } = this.phase(kind);
    const task = tasks[number]!;
    const attempt = task.nextAttempt++;
    if (task.status === "idle") idle.splice(idle.indexOf(number), 1);
    task.status = "in-progress";
    worker.busy++;
    task.running.push({ attempt, worker: worker.id, startedAtMs: nowMs, progressAtMs: nowMs });
    return attempt;
  }

  /** Ends an attempt. Returns false if it was not running, which means that the event is stale. */
  end(worker: string, attempt: AttemptId): boolean {
    const running = this.task(attempt)?.running ?? [];
    const at = running.findIndex(
      (each) => each.attempt === attempt.attempt && each.worker === worker,
    );
    if (at < 0) return false;
    running.splice(at, 1);
    const where = this.state.workers.find(({ id }) => id === worker);
    if (where) where.busy--;
    return true;
  }

  complete({ kind, task }: TaskId): void {
    const phase = this.phase(kind);
    phase.tasks[task]!.status = "completed";
    phase.completed++;
  }

  makeIdle({ kind, task }: TaskId): void {
    const { tasks, idle } = this.phase(kind);
    tasks[task]!.status = "idle";
    const after = idle.findIndex((other) => other > task);
    idle.splice(after < 0 ? idle.length : after, 0, task);
  }

  idleIfNotRunning(id: TaskId): void {
    if (this.task(id)!.running.length === 0) this.makeIdle(id);
  }

  /** Schedules a completed map to run again. Its old result still counts until it is replaced. */
  redo(map: number): void {
    const { maps } = this.state;
    maps.completed--;
    maps.tasks[map]!.fetchFailures = 0;
    this.makeIdle({ kind: "map", task: map });
  }
}

/** Makes the task prefer other workers for its next attempts. */
export function avoid({ failedOn }: TaskState, worker: string): void {
  if (!failedOn.includes(worker)) failedOn.push(worker);
}
