import type { Readable, Writable } from "node:stream";
import { chunkSource, readBatches } from "@quorate/records/internal";
import type { RecordBatch } from "../input/input.ts";
import type { TaskContext } from "../job/define-job.ts";
import type { Job, ReduceJob } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { setUp } from "../task/task.ts";
import { taskError } from "../task/task-error.ts";
import { type Environment, type JobConf, jobConf } from "./job-conf.ts";
import { LineOutput } from "./line-output.ts";
import { Reporter } from "./reporter.ts";

/** The dependencies of a mapper, combiner or reducer. */
export interface StreamingTask {
  /** The context for the job's functions. */
  readonly context: TaskContext<unknown>;
  readonly conf: JobConf;
  readonly stdin: Readable;
  readonly output: LineOutput;
  readonly reporter: Reporter;
}

/** A longer input record is a bad record, and a longer pair fails the task. */
export const MAX_LINE_BYTES: number = 256 * 1_024 * 1_024;

const EXIT_FAILED = 1;
/** The code that a shell reports for a process killed by SIGPIPE. */
const EXIT_BROKEN_PIPE = 128 + 13;

/**
 * One role of a job on Hadoop Streaming, given the streams and environment of its process.
 *
 * @returns The exit code: 0; 1 after a failure, which is described on `stderr`; or 141 if the
 *   reader of `stdout` has closed it.
 */
export type StreamingPart = (
  job: Job,
  stdin: Readable,
  stdout: Writable,
  stderr: Writable,
  env: Environment,
) => Promise<number>;

/** Wraps `run` with the steps that all roles share: setup, counters and error reporting. */
export function streamingPart(
  run: (job: Job, task: StreamingTask) => Promise<void>,
): StreamingPart {
  return async (job, stdin, stdout, stderr, env) => {
    const output = new LineOutput(stdout);
    try {
      const conf = jobConf(env);
      const reporter = new Reporter(stderr, job.name, conf.maxBadRecords > 0);
      const { side } = await setUp(job);
      const context = { side, count: reporter.counters.count };
      await run(job, { context, conf, stdin, output, reporter });
      await output.end();
      reporter.reportCounters();
      return 0;
    } catch (error) {
      if ((error as NodeJS.ErrnoException | null)?.code === "EPIPE") return EXIT_BROKEN_PIPE;
      const { code, message, cause } = taskError(error);
      stderr.write(`quorate-mapreduce: ${code}: ${message}\n`);
      if (cause instanceof Error && cause.stack) stderr.write(`${cause.stack}\n`);
      return EXIT_FAILED;
    } finally {
      output.close();
      // An open standard input would keep a failed process alive.
      stdin.destroy();
    }
  };
}

/** Reads the lines that a mapper or combiner wrote. */
export function readPairLines({ stdin }: StreamingTask): AsyncIterable<RecordBatch> {
  return readBatches(chunkSource(stdin), { maxRecordBytes: MAX_LINE_BYTES });
}

/** @throws {MapReduceError} `invalid-job` if the job has no reduce function. */
export function requireReduce(job: Job): ReduceJob {
  if (job.kind === "reduce") return job;
  throw new MapReduceError(
    "invalid-job",
    `job "${job.name}" has no reduce function; run only its mapper, with -numReduceTasks 0`,
  );
}
