/**
 * Runs a job or a chain of jobs on several machines, over any `Transport` of `@quorate/transport`.
 * A master schedules the tasks. Workers run them and fetch map output from each other.
 *
 * @packageDocumentation
 */
export type { TaskError, TaskReport } from "../task-report.ts";
export { type Master, type MasterDependencies, startMaster } from "./master.ts";
export type { MasterOptions } from "./master-options.ts";
export type { JobReport } from "./job-report.ts";
export type { JobOutput, JobPlan, StepOutputs } from "./job-plan.ts";
export { clusterJob, type ClusterJob, type ClusterJobOptions } from "./cluster-job.ts";
export { type ThreadTasks, threadTasks } from "./thread-tasks.ts";
export type { JobJournal, OpenedJournal } from "./job-journal.ts";
export type { RunTask, TaskResult } from "./run-task.ts";
export { fileJournal, type FileJournalDependencies } from "./file-journal.ts";
export { ReplicatedJournal } from "./replicated-journal.ts";
export { JournalMachine } from "./journal-machine.ts";
export { type Worker, startWorker, type WorkerDependencies } from "./worker.ts";
export type { JobMetrics, WorkerMetrics } from "../observability/metrics.ts";
export type { WorkerOptions } from "./worker-options.ts";
export type {
  JobOutcome,
  JobTotals,
  PhaseTotals,
  TrackerOptions,
  TrackerState,
} from "../tracker/index.ts";
