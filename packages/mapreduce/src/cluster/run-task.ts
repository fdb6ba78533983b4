import type { Segment } from "../sort/run-format.ts";
import type { TaskReport } from "../task-report.ts";
import type { MapWork, ReduceWork, TaskEnvironment } from "../task/task.ts";
import type { MapSource } from "./map-source.ts";

/** Runs one attempt on a worker. It must not block the event loop, which sends the heartbeats. */
export type RunTask = (request: TaskRequest, environment: WorkerEnvironment) => Promise<TaskResult>;

/** The resources of one attempt. The job's task options are in the request's `spec`. */
export type WorkerEnvironment = Pick<
  TaskEnvironment,
  "disk" | "directory" | "memoryBytes" | "signal" | "onProgress"
> & {
  /** Aborted when the worker leaves the job or step. Nothing loaded for it may be used afterward. */
  readonly stepEnded?: AbortSignal;
};

/** The attempt that `RunTask` must run. */
export interface TaskRequest {
  /** The `spec` of the job's plan. */
  readonly spec: unknown;
  readonly work: MapWork | ReduceWork;
  /** For a reduce attempt, the map attempts that produced `work.segments`, in task order. */
  readonly sources: readonly MapSource[];
}

/** The result of a successful attempt. */
export interface TaskResult {
  readonly report: TaskReport;
  /** For a map attempt, its output, stored in the attempt's directory. */
  readonly segments?: readonly CheckedSegment[];
}

/** A segment with a checksum, so that any worker can detect corruption. */
export interface CheckedSegment extends Segment {
  /** The checksum of the segment's bytes, as computed by `crc32` of `node:zlib`. */
  readonly crc32: number;
}
