/**
 * Runs a job or a chain of jobs on several machines, over any `Transport` of `@quorate/transport`.
 * A master schedules the tasks. Workers run them and fetch map output from each other.
 *
 * @packageDocumentation
 */
export { type Master, type MasterDependencies, startMaster } from "./master.ts";
export type { MasterOptions } from "./master-options.ts";
export type { JobReport } from "./job-report.ts";
export type { JobOutput, JobPlan, PlannedSplit, StepOutputs } from "./job-plan.ts";
export { clusterJob, type ClusterJob, type ClusterJobOptions } from "./cluster-job.ts";
export { type ThreadTasks, threadTasks } from "./thread-tasks.ts";
export { committedOutput, committedOutputs } from "./committed-output.ts";
export type { JobJournal, OpenedJournal } from "./job-journal.ts";
export { fileJournal, type FileJournalDependencies } from "./file-journal.ts";
export { ReplicatedJournal } from "./replicated-journal.ts";
export { JournalMachine } from "./journal-machine.ts";
export { type Worker, startWorker, type WorkerDependencies } from "./worker.ts";
export type { JobMetrics, WorkerMetrics } from "../metrics.ts";
export type { WorkerOptions } from "./worker-options.ts";
export type {
  CheckedSegment,
  RunTask,
  TaskRequest,
  TaskResult,
  WorkerEnvironment,
} from "./run-task.ts";
export type { TaskReport } from "../task/task.ts";
export type { MapSource } from "./map-source.ts";
export type {
  AttemptId,
  JobOutcome,
  JobTotals,
  PhaseTotals,
  SpeculationOptions,
  TaskError,
  TaskKind,
  TrackerOptions,
  TrackerState,
} from "../tracker/index.ts";
