import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { InputSummary } from "../executors/input-summary.ts";
import type { JobProgress } from "../executors/job-progress.ts";
import { loadJobModule } from "../executors/job-reference.ts";
import { runJob } from "../executors/run-job.ts";
import type { RunOptions } from "../executors/run-options.ts";
import { describeInputs, describePlan, describeResult } from "./reports.ts";
import { createProgressView } from "./progress-view.ts";
import type { StatusPage } from "./status-page.ts";

/** Runs a job on this machine until it finishes or is interrupted. @throws {MapReduceError} */
export async function runJobCommand(path: string, given: RunArguments): Promise<void> {
  const module = pathToFileURL(resolve(path));
  const options = runOptions(given);
  if (given.dryRun) {
    process.stdout.write(`${await describePlan(module, options, given.json ?? false)}\n`);
    return;
  }
  using interrupt = abortOnInterrupt();
  await using page =
    given.statusPort === undefined
      ? undefined
      : await startStatusPage(module, given.arg, given.statusPort);
  if (page) process.stderr.write(`status: ${page.url}\n`);
  const view = given.json ? undefined : await createProgressView(process.stderr);
  try {
    const onProgress = (progress: JobProgress): void => {
      view?.show(progress);
      page?.show(progress);
    };
    const result = await runJob(module, {
      ...options,
      signal: interrupt.signal,
      onProgress,
      ...(!given.json && { onInput: showInput }),
    });
    view?.end();
    process.stdout.write(`${given.json ? JSON.stringify(result) : describeResult(result)}\n`);
  } finally {
    view?.end();
  }
}

async function startStatusPage(
  module: URL,
  args: object | undefined,
  port: number,
): Promise<StatusPage> {
  const { name } = await loadJobModule(module.href, args);
  return (await import("./status-page.ts")).StatusPage.start(name, port);
}

function showInput(inputs: readonly InputSummary[]): void {
  process.stdout.write(`${describeInputs(inputs)}\n`);
}

/** The first Ctrl-C aborts the job, which cleans up. The second kills the process. */
function abortOnInterrupt(): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController();
  const stop = (): void => {
    process.off("SIGINT", stop);
    process.off("SIGTERM", stop);
    controller.abort(new Error("interrupted"));
  };
  process.on("SIGINT", stop);
  process.on("SIGTERM", stop);
  return {
    signal: controller.signal,
    [Symbol.dispose]: () => {
      process.off("SIGINT", stop);
      process.off("SIGTERM", stop);
    },
  };
}

/** The flags of `quorate-mapreduce run`. */
export interface RunArguments {
  readonly output: string;
  readonly input?: readonly string[];
  readonly arg?: object;
  readonly workers?: number;
  readonly memory?: number;
  readonly partitions?: number;
  readonly split?: number;
  readonly overwrite?: true;
  readonly skipBad?: number;
  readonly maxRecord?: number;
  readonly compress?: true;
  readonly scratch?: string;
  readonly reuseThreads: boolean;
  readonly statusPort?: number;
  readonly dryRun?: true;
  readonly json?: true;
}

function runOptions(given: RunArguments): RunOptions {
  const { output, input, workers, memory, partitions, split, skipBad, maxRecord, scratch } = given;
  return {
    output,
    reuseThreads: given.reuseThreads,
    ...(memory !== undefined && { memoryBytes: memory }),
    ...(input && { input }),
    ...(given.arg && { args: given.arg }),
    ...(workers !== undefined && { workers }),
    ...(partitions !== undefined && { partitions }),
    ...(split !== undefined && { splitBytes: split }),
    ...(given.overwrite && { overwrite: true }),
    ...(skipBad !== undefined && { badRecords: { limit: skipBad, warn: false } }),
    ...(maxRecord !== undefined && { maxRecordBytes: maxRecord }),
    ...(given.compress && { compressSpills: true }),
    ...(scratch !== undefined && { scratchDirectory: scratch }),
  };
}
