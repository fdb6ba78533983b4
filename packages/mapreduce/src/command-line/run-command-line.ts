import { printable } from "@quorate/runtime/command-line/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { addVersionOption } from "@quorate/runtime/version/internal";
import { Command } from "commander";
import pc from "picocolors";
import type { Job } from "../job/job.ts";
import { MapReduceError, type MapReduceErrorCode } from "../mapreduce-error.ts";
import { hadoopCommand, runCommand, streamingCommand } from "./commands.ts";

const EXIT_FAILED = 1;
/** The arguments are wrong, or the job could not start. */
const EXIT_USAGE = 2;
/** The code that a shell reports after Ctrl-C. */
const EXIT_INTERRUPTED = 130;

/** Runs a command line in the form of `process.argv`, and sets `process.exitCode`. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const program = new Command("quorate-mapreduce")
    .description("Run MapReduce jobs on this machine or on Hadoop Streaming.")
    .exitOverride((end) => process.exit(end.exitCode === 0 ? 0 : EXIT_USAGE));
  addVersionOption(program, argv[1]);
  for (const command of [runCommand(), hadoopCommand(), streamingCommand()]) {
    program.addCommand(command.copyInheritedSettings(program));
  }
  await program.parseAsync([...argv]).catch(reportFailure);
}

/**
 * The main function of a job that `quorate-mapreduce hadoop` has packaged. The process's first
 * argument is the role.
 */
export async function runPackagedJob(job: Job, ranges?: readonly string[]): Promise<void> {
  const { runRole } = await import("./run-streaming-command.ts");
  const settings = ranges ? { quorate_ranges_json: JSON.stringify(ranges) } : {};
  await runRole(process.argv[2] ?? "", job, settings).catch(reportFailure);
}

function reportFailure(error: unknown): void {
  const text = describeError(error).split("\n").map(printable).join("\n");
  process.stderr.write(`${pc.red("quorate-mapreduce:")} ${text}\n`);
  process.exitCode = exitCodeOf(error);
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
