import { ThreadLogs } from "@quorate/runtime/threads/internal";
import type { JobReference } from "../executors/job-reference.ts";
import { ThreadWorker } from "../executors/thread-worker.ts";
import type { Worker as Runner } from "../executors/worker.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { Disk } from "../disk/disk.ts";
import { type CommitterOptions, OutputCommitter } from "../output/committer.ts";
import { isOutputOf } from "../result/recover-output.ts";
import type { MapReport, MapWork, ReduceWork, TaskOptions } from "../task/task.ts";
import type { RunTask, TaskRequest, WorkerEnvironment } from "./run-task.ts";
import { segmentChecksum } from "./segment-sum.ts";

/** The `spec` of a plan created by `clusterJob`. Serializable as JSON. */
export interface ClusterJobSpec {
  readonly job: JobReference;
  readonly options: TaskOptions;
  readonly output: CommitterOptions;
}

/** A pool of task threads. Each loads the job's module, and runs attempts of one step of one run. */
export interface ThreadTasks extends AsyncDisposable {
  readonly runTask: RunTask;
  /** Terminates the threads, including any that are running an attempt. */
  stop(): Promise<void>;
}

/**
 * Creates a thread pool that runs the attempts of a `clusterJob`. Each running attempt has its own
 * thread, so the job's code cannot delay the worker's heartbeats. Tasks write to the local disk.
 */
export function threadTasks(): ThreadTasks {
  return new TaskThreads();
}

/** The threads that have loaded one step of one run. */
interface StepThreads {
  readonly key: string;
  readonly idle: Runner[];
  readonly logs: ThreadLogs;
}

class TaskThreads implements ThreadTasks {
  /** Includes the threads that are stopping. */
  readonly #busy = new Set<Runner>();
  #step: StepThreads | undefined;

  readonly runTask: RunTask = (request, environment) => this.#run(request, environment);

  async stop(): Promise<void> {
    this.#endStep();
    await Promise.all([...this.#busy].map((runner) => runner.stop()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #run({ spec, work }: TaskRequest, environment: WorkerEnvironment): ReturnType<RunTask> {
    const { job, options, output } = spec as ClusterJobSpec;
    const { disk, directory, memoryBytes, signal, onProgress = () => {} } = environment;
    const committer = new OutputCommitter(output, { disk });
    const writesOutput = work.kind === "reduce" || work.partitions === 0;
    // A backup attempt can arrive after the job has finished. It would recreate the staging
    // directory, which nothing removes afterward.
    if (writesOutput && isOutputOf(disk, output.output, output.job)) {
      const message = `job "${output.job}" has already committed ${output.output}`;
      throw new MapReduceError("output-exists", message);
    }
    const step = this.#enterStep(JSON.stringify([spec, memoryBytes]));
    environment.stepEnded?.addEventListener("abort", this.#endStep);
    const runner = step.idle.pop() ?? new ThreadWorker({ job, options, memoryBytes }, step.logs);
    this.#busy.add(runner);
    const abort = (): void => void runner.stop();
    signal?.addEventListener("abort", abort, { once: true });
    try {
      if (signal?.aborted) throw new MapReduceError("aborted", "the attempt was aborted");
      const outputDirectory = writesOutput ? committer.makeAttemptDirectory(work) : directory;
      const report = await runner.run({ work, directory, outputDirectory }, onProgress);
      const result = withChecksums(disk, work, report as MapReport);
      // Release the thread last: an error above stops it, and it must then not be reused.
      if (step === this.#step && !signal?.aborted) step.idle.push(runner);
      else await runner.stop();
      return result;
    } catch (error) {
      await runner.stop();
      if (writesOutput) dropAttempt(committer, work);
      throw error;
    } finally {
      this.#busy.delete(runner);
      signal?.removeEventListener("abort", abort);
    }
  }

  /** Ends any other step, because a worker runs one at a time. */
  #enterStep(key: string): StepThreads {
    if (this.#step?.key !== key) this.#endStep();
    return (this.#step ??= { key, idle: [], logs: new ThreadLogs() });
  }

  readonly #endStep = (): void => {
    for (const runner of this.#step?.idle ?? []) {
      this.#busy.add(runner);
      void runner.stop().then(() => this.#busy.delete(runner));
    }
    this.#step = undefined;
  };
}

function dropAttempt(committer: OutputCommitter, work: MapWork | ReduceWork): void {
  try {
    committer.dropAttempt(work);
  } catch {
    // The files remain in a hidden directory until the job is committed.
  }
}

function withChecksums(
  disk: Disk,
  { kind }: MapWork | ReduceWork,
  { segments, ...report }: MapReport,
): Awaited<ReturnType<RunTask>> {
  if (kind === "reduce") return { report };
  return {
    report,
    segments: segments.map((each) => ({ ...each, crc32: segmentChecksum(disk, each) })),
  };
}
