import {
  EXIT_INTERRUPTED,
  EXIT_USAGE,
  type Failure,
  runCommand,
  runProgram,
} from "@quorate/runtime/command-line/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { Command } from "commander";
import type { Job } from "../job/job.ts";
import { MapReduceError, type MapReduceErrorCode } from "../mapreduce-error.ts";
import { hadoopCommand, localCommand, streamingCommand } from "./commands.ts";

const NAME = "quorate-mapreduce";
const EXIT_FAILED = 1;

/** Runs a command line in the form of `process.argv`, and sets `process.exitCode`. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const program = new Command(NAME).description(
    "Run MapReduce jobs on this machine or on Hadoop Streaming.",
  );
  for (const command of [localCommand(), hadoopCommand(), streamingCommand()]) {
    program.addCommand(command);
  }
  await runProgram(program, argv, explain);
}

/**
 * The main function of a job that `quorate-mapreduce hadoop` has packaged. The process's first
 * argument is the role.
 */
export async function runPackagedJob(job: Job, ranges?: readonly string[]): Promise<void> {
  const { runRole } = await import("./run-streaming-command.ts");
  const settings = ranges ? { quorate_ranges_json: JSON.stringify(ranges) } : {};
  await runCommand(NAME, () => runRole(process.argv[2] ?? "", job, settings), explain);
}

function explain(error: unknown): Failure {
  return { lines: describeError(error).split("\n"), exitCode: exitCodeOf(error) };
}

/** The errors that the job's own code can cause. */
const JOB_ERRORS: readonly MapReduceErrorCode[] = ["bad-record", "task-failed", "invalid-job"];

/** Returns the message and the job's stack frames, or the whole stack of an unexpected error. */
function describeError(error: unknown): string {
  if (!(error instanceof MapReduceError)) {
    return (error instanceof Error && error.stack) || messageOf(error);
  }
  const { message, cause, code, place } = error;
  const lines = [message];
  if (cause instanceof Error && JOB_ERRORS.includes(code)) lines.push(...jobFrames(cause, message));
  if (place && (code === "bad-record" || code === "record-too-large")) {
    lines.push("(--skip-bad N skips up to N such records)");
  }
  return lines.join("\n");
}

/** Returns a stack without the frames of libraries and the lines that `message` already has. */
function jobFrames({ stack = "" }: Error, message: string): string[] {
  return stack.split("\n").filter((line) => {
    if (/^\s+at /.test(line)) {
      return !/node:|<anonymous>|\/node_modules\/|\/(mapreduce|records)\/(bin|dist|src)\//.test(
        line,
      );
    }
    return line !== "" && !message.includes(line.replace(/^\w+( \[\w+\])?: /, ""));
  });
}

function exitCodeOf(error: unknown): number {
  if (!(error instanceof MapReduceError)) return EXIT_FAILED;
  switch (error.code) {
    case "aborted":
      return EXIT_INTERRUPTED;
    case "invalid-job":
    case "output-exists":
      return EXIT_USAGE;
    default:
      return EXIT_FAILED;
  }
}
