// The command `jobs`.
import { type JsonFlag, printLine, printRows } from "@quorate/runtime/command-line/internal";
import { type Command, InvalidArgumentError } from "commander";
import type { JobReference, Jobs } from "../client/jobs.ts";
import { bytes } from "../client/messages.ts";
import { parseInteger, parseNonEmpty } from "./flags.ts";
import { valueFields } from "./value-fields.ts";
import type { WithQueue } from "./topics.ts";

interface Flags extends JsonFlag {
  readonly group: string;
  readonly at?: JobReference;
}

const NOT_FOUND = "the job was not found";

export function addJobCommands(program: Command, withQueue: WithQueue): void {
  const parent = program.command("jobs").description("Count, show and cancel the jobs of a group.");
  const subcommand = (usage: string, description: string): Command =>
    parent
      .command(usage)
      .description(description)
      .requiredOption("--group <group>", "the group of the workers", parseNonEmpty);
  const withJobs = (
    topic: string,
    { group }: Flags,
    use: (jobs: Jobs<Uint8Array | null>) => Promise<void>,
  ): Promise<void> => withQueue((queue) => use(queue.topic(topic, bytes()).jobs({ group })));
  const atFlag = [
    "--at <partition/offset>",
    "the job's place, instead of its ID",
    parsePlace,
  ] as const;

  subcommand("count <topic>", "Count the unfinished jobs by state.")
    .option("--json", "print a JSON object")
    .action((topic: string, flags: Flags) =>
      withJobs(topic, flags, async (jobs) => {
        const counts = await jobs.counts();
        await (flags.json ? printLine(JSON.stringify(counts)) : printRows([counts], flags, ""));
      }),
    );
  subcommand("get <topic> [job-id]", "Print a job's state and message as JSON.")
    .option(...atFlag)
    .action((topic: string, jobId: string | undefined, flags: Flags) =>
      withJobs(topic, flags, async (jobs) => {
        const job = await jobs.get(referenceOf(jobId, flags));
        if (!job) throw new Error(NOT_FOUND);
        const { state, keyBytes: _keyBytes, value, ...fields } = job;
        await printLine(JSON.stringify({ state, ...fields, ...valueFields(value) }));
      }),
    );
  subcommand("cancel <topic> [job-id]", "Cancel a job that is waiting, delayed or retrying.")
    .option(...atFlag)
    .action((topic: string, jobId: string | undefined, flags: Flags) =>
      withJobs(topic, flags, async (jobs) => {
        const result = await jobs.cancel(referenceOf(jobId, flags));
        if (result === "cancelled") return printLine(result);
        throw new Error(result === "not-found" ? NOT_FOUND : `not cancelled: the job is ${result}`);
      }),
    );
}

function referenceOf(jobId: string | undefined, { at }: Flags): JobReference {
  if ((jobId === undefined) === (at === undefined)) throw new Error("give either a job ID or --at");
  return jobId ?? at!;
}

function parsePlace(text: string): JobReference {
  const [, partition, offset] = /^(\d+)\/(\d+)$/.exec(text) ?? [];
  if (!partition || !offset)
    throw new InvalidArgumentError("Expected PARTITION/OFFSET, such as 0/17.");
  return { partition: parseInteger(partition), offset: parseInteger(offset) };
}
