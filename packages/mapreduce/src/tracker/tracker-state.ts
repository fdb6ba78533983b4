import type { TaskError, TaskReport } from "../task-report.ts";
import type { TaskKind } from "./attempt.ts";

/** The tracker's complete state, as plain data that can be displayed, copied and stored. */
export interface TrackerState<M extends TaskReport = TaskReport> {
  readonly maps: Phase<M>;
  readonly reduces: Phase;
  /** The workers, in the order in which they joined. */
  readonly workers: WorkerState[];
  /** Unset while the job runs. */
  outcome?: JobOutcome;
}

export type JobOutcome =
  | { readonly kind: "finished" }
  | { readonly kind: "failed"; readonly error: TaskError; readonly cause?: TaskError };

export interface Phase<R extends TaskReport = TaskReport> {
  readonly kind: TaskKind;
  readonly tasks: TaskState<R>[];
  /** The indexes of the idle tasks, in ascending order. */
  readonly idle: number[];
  completed: number;
}

/** A task has the states of the MapReduce paper (§3.2), plus `committing`. */
export interface TaskState<R extends TaskReport = TaskReport> {
  status: "idle" | "in-progress" | "committing" | "completed";
  readonly hosts: readonly string[];
  /** The number of the next attempt. It never decreases. */
  nextAttempt: number;
  readonly running: RunningAttempt[];
  /** Failed attempts. The job fails at `maxAttempts`. */
  failures: number;
  /**
   * Workers that died while running the task or could not serve its output. The job fails at
   * `maxLostWorkers`.
   */
  lostWorkers: number;
  /** The number of failed fetches of the output of `result`. */
  fetchFailures: number;
  /** The distinct workers on which the task has failed. */
  readonly failedOn: string[];
  /**
   * The accepted attempt, which is being committed or is completed. A map that must run again keeps
   * it until another attempt replaces it.
   */
  result?: TaskResult<R>;
}

export interface RunningAttempt {
  readonly attempt: number;
  readonly worker: string;
  /** The start time and the time of the last progress. Only `due` uses them, never `apply`. */
  startedAtMs: number;
  progressAtMs: number;
}

export interface TaskResult<R extends TaskReport = TaskReport> {
  readonly attempt: number;
  readonly worker: string;
  readonly report: R;
  readonly tookMs: number;
}

export interface WorkerState {
  readonly id: string;
  host: string;
  slots: number;
  /** The number of running attempts. */
  busy: number;
  /**
   * Whether the worker has yet to rejoin after a master restart. It gets no attempts until then.
   */
  isMissing: boolean;
  /** The distinct workers with which a fetch has failed, in either direction. */
  apartFrom: string[];
  /** The number of map reruns after failed fetches that were blamed on this worker. */
  suspected: number;
  /** Whether it is excluded: until it rejoins, it gets attempts only if no other worker can. */
  isCutOff: boolean;
}

export function newPhase<R extends TaskReport>(
  kind: TaskKind,
  tasks: readonly { readonly hosts?: readonly string[] }[],
): Phase<R> {
  return {
    kind,
    tasks: tasks.map(({ hosts = [] }) => ({
      status: "idle",
      hosts,
      nextAttempt: 0,
      running: [],
      failures: 0,
      lostWorkers: 0,
      fetchFailures: 0,
      failedOn: [],
    })),
    idle: tasks.map((_, task) => task),
    completed: 0,
  };
}
