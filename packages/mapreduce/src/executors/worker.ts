import type { TaskReport } from "../task-report.ts";
import type { MapReport, MapWork, ReduceWork, TaskProgress } from "../task/task.ts";

/** One attempt of one task, as plain data. */
export interface Assignment {
  readonly work: MapWork | ReduceWork;
  /** An existing directory for the attempt's runs. */
  readonly directory: string;
  /** An existing directory for the attempt's part of the output. */
  readonly outputDirectory: string;
}

/** Runs one attempt at a time. */
export interface Worker {
  /**
   * @throws {MapReduceError} The task's error, or `task-failed` if the worker died. It is restarted
   * for the next assignment.
   */
  run(
    assignment: Assignment,
    onProgress: (done: TaskProgress) => void,
  ): Promise<MapReport | TaskReport>;
  /** Stops the worker. A running attempt rejects. */
  stop(): Promise<void>;
}
