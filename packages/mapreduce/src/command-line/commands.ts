import { Argument, Command, Option } from "commander";
import { byteCount, portNumber, positive, wholeNumber } from "./amounts.ts";
import type { RunArguments } from "./run-job-command.ts";
import type { StreamingArguments } from "./run-streaming-command.ts";

const RUN_EXAMPLES = `
Examples:
  quorate-mapreduce run job.ts --input 'logs/*.gz' --output errors
  quorate-mapreduce run job.ts --input 'dfs:/logs/*' --output dfs:/errors
  quorate-mapreduce run job.ts --input - --output words < text     read standard input
  quorate-mapreduce run job.ts --output words --overwrite --memory 2gb --workers 8
  quorate-mapreduce run job.ts --output words --dry-run            what would be done
  quorate-mapreduce run job.ts --output words --json               a report for programs

A job is a module whose default export is what defineJob, defineMapJob or defineChain returns.`;

/** `quorate-mapreduce run`: one job on this machine, until it is done or Ctrl-C. */
export function runCommand(): Command {
  return new Command("run")
    .description("Run a job on this machine.")
    .argument("<job>", "the job's module: a .js or .ts file")
    .requiredOption("-o, --output <folder>", "where the result goes; it appears when all is done")
    .option("-i, --input <path...>", "files, folders, globs, or - (default: what the job says)")
    .option(
      "-w, --workers <threads>",
      "how many threads (default: all cores, if memory allows)",
      positive,
    )
    .addOption(
      new Option("-m, --memory <amount>", "what it may take in all")
        .argParser(byteCount)
        .default(512 * 2 ** 20, "512mb"),
    )
    .option("-p, --partitions <count>", "parts of the result (default: one a thread)", positive)
    .option("--split <amount>", "input that one task reads (default: up to 128mb)", byteCount)
    .option("--overwrite", "replace the result of an earlier run")
    .option("--skip-bad <records>", "set aside so many bad records instead of failing", wholeNumber)
    .option("--max-record <amount>", "a longer record is a bad one (default: 16mb)", byteCount)
    .option("--compress", "compress what goes from map to reduce")
    .option("--scratch <folder>", "where that is kept (default: the system's temporary folder)")
    .option("--status-port <number>", "show the job's progress as a page on 127.0.0.1", portNumber)
    .option("--dry-run", "show splits and plan, and run nothing")
    .option("--json", "print the result as one JSON object, and no progress")
    .addHelpText("after", RUN_EXAMPLES)
    .action(async (job: string, options: RunArguments) =>
      (await import("./run-job-command.ts")).runJobCommand(job, options),
    );
}

const ROLES = ["map", "combine", "reduce", "ranges"] as const;

const STREAMING_EXAMPLES = `
Examples:
  quorate-mapreduce streaming map job.js < text | LC_ALL=C sort -t$'\\t' -k1,1 \\
    | quorate-mapreduce streaming reduce job.js

  hadoop jar hadoop-streaming.jar -files job.js -input in -output out \\
    -mapper 'quorate-mapreduce streaming map job.js' \\
    -combiner 'quorate-mapreduce streaming combine job.js' \\
    -reducer 'quorate-mapreduce streaming reduce job.js'

  A job with a partition of its own needs, besides:
    -D mapreduce.partition.keypartitioner.options=-k1.1,1.4 \\
    -partitioner org.apache.hadoop.mapred.lib.KeyFieldBasedPartitioner
  and one that is partitioned byRanges() these, found from a sample of the input:
    quorate-mapreduce streaming ranges job.js --partitions 8 < sample > ranges.json
    -files job.js,ranges.json -D quorate.ranges=ranges.json
  CSV whose columns have names: -D quorate.columns=merchant,cents`;

/** `quorate-mapreduce streaming`: a part of a job as an executable of Hadoop Streaming. */
export function streamingCommand(): Command {
  return new Command("streaming")
    .description("Be the mapper, combiner or reducer of Hadoop Streaming: lines in, lines out.")
    .addArgument(new Argument("<role>", "which part").choices(ROLES))
    .argument("<job>", "the job's module: a .js or .ts file")
    .option("--columns <header>", "of CSV whose splits have no header line: that line")
    .option("--partitions <count>", "reducers, where Hadoop does not say so (default: 1)", positive)
    .option("--ranges <file>", "of a job byRanges(), for map: what ranges has written")
    .addHelpText("after", STREAMING_EXAMPLES)
    .action(async (role: (typeof ROLES)[number], job: string, given: StreamingArguments) =>
      (await import("./run-streaming-command.ts")).runStreamingCommand(role, job, given),
    );
}
