/** Defines the subcommands. Each imports its implementation only when it runs, to start quickly. */
import bytes from "bytes";
import { Argument, Command, InvalidArgumentError } from "commander";
import type { HadoopArguments } from "./run-hadoop-command.ts";
import type { RunArguments } from "./run-job-command.ts";
import type { StreamingArguments } from "./run-streaming-command.ts";

const JOB_ARGUMENT = "the job's module: a .js, .mjs or .ts file";

const RUN_EXAMPLES = `
Examples:
  quorate-mapreduce run job.ts --input 'logs/*.gz' --output errors
  quorate-mapreduce run job.ts --input 'dfs:/logs/*' --output dfs:/errors
  quorate-mapreduce run job.ts --input 's3://logs/2026/*' --output s3://results/errors
  quorate-mapreduce run job.ts --input - --output words < text     read standard input
  quorate-mapreduce run job.ts --output words --overwrite --memory 2gb --workers 8
  quorate-mapreduce run job.ts --output errors --arg region=eu
  quorate-mapreduce run job.ts --output words --dry-run            print the plan
  quorate-mapreduce run job.ts --output words --json               print the result as JSON

The module's default export is the result of defineJob, defineMapJob or defineChain,
or a function that receives the arguments as an object and returns one of those.`;

export function localCommand(): Command {
  return new Command("run")
    .description("Run a job on this machine.")
    .argument("<job>", JOB_ARGUMENT)
    .requiredOption("-o, --output <directory>", "output directory, created when the job succeeds")
    .option("-i, --input <path...>", "files, directories, globs, or - (default: the job's paths)")
    .option("-a, --arg <name=value>", "pass a string to the job's module (repeatable)", addArgument)
    .option("-w, --workers <threads>", "threads (default: all cores, if memory allows)", positive)
    .option("-m, --memory <size>", "memory limit (default: 512mb, more above 4 threads)", byteSize)
    .option("-p, --partitions <count>", "output files (default: one per thread)", positive)
    .option("--split <size>", "input per map task (default: up to 128mb)", byteSize)
    .option("--overwrite", "replace the output of an earlier run")
    .option("--skip-bad <records>", "skip up to this many bad records", nonNegative)
    .option("--max-record <size>", "treat a longer record as bad (default: 16mb)", byteSize)
    .option("--compress", "compress the data between map and reduce")
    .option("--scratch <directory>", "directory for temporary files (default: the system's)")
    .option("--no-reuse-threads", "start new threads for every step of a chain")
    .option("--status-port <port>", "serve a progress page on 127.0.0.1", portNumber)
    .option("--dry-run", "print the splits and the plan without running the job")
    .option("--json", "print the result as one JSON object, without progress")
    .addHelpText("after", RUN_EXAMPLES)
    .action(async (job: string, given: RunArguments) =>
      (await import("./run-job-command.ts")).runJobCommand(job, given),
    );
}

const HADOOP_EXAMPLES = `
Examples:
  quorate-mapreduce hadoop job.ts --input /logs --output /errors --partitions 8 > submit.sh
  quorate-mapreduce hadoop job.ts --input /logs --output /errors --partitions 8 --run
  quorate-mapreduce hadoop join.ts --input /users /orders --output /joined --run

Packaging needs esbuild (npm install --save-dev esbuild). The cluster's nodes need only Node.js.`;

export function hadoopCommand(): Command {
  return new Command("hadoop")
    .description("Package a job as one file, and print or run its Hadoop Streaming command.")
    .argument("<job>", JOB_ARGUMENT)
    .requiredOption("-o, --output <directory>", "Hadoop path of the output, which must not exist")
    .option(
      "-i, --input <path...>",
      "Hadoop paths; one per source if the job has several (default: the job's paths)",
    )
    .option("-p, --partitions <count>", "reducers", positive, 1)
    .option("--run", "run the command instead of printing it")
    .option("--bundle <file>", "where to write the packaged job (default: JOB.hadoop.mjs)")
    .option("--jar <file>", "the Hadoop Streaming jar (default: found in $HADOOP_HOME)")
    .option("--hadoop <program>", "the hadoop executable", "hadoop")
    .option("--node <program>", "the Node.js executable on the cluster's nodes", "node")
    .option("--file <path>", "copy a file into each task's directory (repeatable)", collect)
    .option("-D, --define <name=value>", "add a Hadoop setting (repeatable)", collect)
    .option("--sample <path...>", "local files to sample for byRanges() (default: the input)")
    .option("--whole-files", "do not split files: needed for UTF-16 and CR line ends")
    .option("--columns <header>", "the CSV header line, which lets Hadoop split the files")
    .option("--skip-bad <records>", "skip up to this many bad records in each task", nonNegative)
    .addHelpText("after", HADOOP_EXAMPLES)
    .action(async (job: string, given: HadoopArguments) =>
      (await import("./run-hadoop-command.ts")).runHadoopCommand(job, given),
    );
}

const STREAMING_EXAMPLES = `
Example:
  quorate-mapreduce streaming map job.js < text | LC_ALL=C sort -t$'\\t' -k1,1 \\
    | quorate-mapreduce streaming reduce job.js

A job with a secondary sort needs sort -k1,2. For Hadoop, use "quorate-mapreduce hadoop".`;

export function streamingCommand(): Command {
  return new Command("streaming")
    .description("Run one role of a job as a filter from standard input to standard output.")
    .addArgument(new Argument("<role>", "the role").choices(["map", "combine", "reduce", "ranges"]))
    .argument("<job>", JOB_ARGUMENT)
    .option("--columns <header>", "the header line, for CSV input that does not contain it")
    .option("--partitions <count>", "reducers, unless Hadoop sets them (default: 1)", positive)
    .option("--ranges <file>", "the output of the ranges role, for a job with byRanges()")
    .option("--skip-bad <records>", "skip up to this many bad records", nonNegative)
    .addHelpText("after", STREAMING_EXAMPLES)
    .action(async (role: string, job: string, given: StreamingArguments) =>
      (await import("./run-streaming-command.ts")).runStreamingCommand(role, job, given),
    );
}

/** Parses "512mb", "1gb" or "4096". Units are powers of 1,024. */
function byteSize(text: string): number {
  const isSize = /^\d+(\.\d+)?\s*([kmgt]?b)?$/i.test(text.trim());
  const count = isSize ? bytes.parse(text.trim()) : null;
  if (count !== null && count >= 1) return Math.floor(count);
  throw new InvalidArgumentError("It must be a size such as 512mb or 1gb.");
}

function positive(text: string): number {
  if (/^\d{1,9}$/.test(text) && Number(text) >= 1) return Number(text);
  throw new InvalidArgumentError("It must be a positive integer.");
}

function nonNegative(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be a non-negative integer.");
}

/** Port 0 selects a free port. */
function portNumber(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) < 65_536) return Number(text);
  throw new InvalidArgumentError("It must be an integer from 0 to 65535.");
}

function addArgument(text: string, earlier: object = {}): object {
  const [, name, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (name === undefined) throw new InvalidArgumentError("It must be NAME=VALUE.");
  if (Object.hasOwn(earlier, name)) throw new InvalidArgumentError(`${name} is given twice.`);
  return { ...earlier, [name]: value };
}

function collect(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value];
}
