import { systemDisk } from "../disk/system-disk.ts";
import type { Job, ReduceJob } from "../job/job.ts";
import type { TaskReport } from "../task-report.ts";
import { runMapTask } from "../task/run-map-task.ts";
import { runReduceTask } from "../task/run-reduce-task.ts";
import { TaskMemory } from "../sort/task-memory.ts";
import { type LoadedJob, type MapReport, setUp, type TaskEnvironment } from "../task/task.ts";
import type { Assignment } from "./worker.ts";

/** Runs one assignment. Calls must not overlap. */
export type RunAssignment = (
  assignment: Assignment,
  environment: Omit<TaskEnvironment, "disk" | "directory" | "memory">,
) => Promise<MapReport | TaskReport>;

/**
 * Runs the assignments of one worker in the current thread. They share one block of memory and the
 * result of the job's `setup`. If `setup` fails, the next assignment calls it again.
 */
export function assignmentRunner(job: Job, memory: TaskMemory = new TaskMemory()): RunAssignment {
  let loaded: LoadedJob | undefined;
  return async ({ work, directory, outputDirectory }, given) => {
    loaded ??= await setUp(job);
    const environment = { ...given, disk: systemDisk, directory, memory };
    return work.kind === "map"
      ? runMapTask(loaded, work, environment, outputDirectory)
      : runReduceTask(loaded as LoadedJob<ReduceJob>, work, environment, outputDirectory);
  };
}
