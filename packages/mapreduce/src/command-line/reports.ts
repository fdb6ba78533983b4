import { colored, printable } from "@quorate/runtime/command-line/internal";
import { type InputSummary, inputSummaries } from "../executors/input-summary.ts";
import { planned } from "../executors/job-plan.ts";
import { jobOfStep, loadJobModule } from "../executors/job-reference.ts";
import { type JobResult, totalOf } from "../executors/job-result.ts";
import { type RunOptions, validated } from "../executors/run-options.ts";
import { isChain } from "../job/chain.ts";
import { badRecordsPath } from "../task/bad-records.ts";
import { formatBytes, formatCount, formatDuration, formatNumber } from "./format.ts";

/** Describes the input that a job is about to read. */
export function describeInputs(inputs: readonly InputSummary[]): string {
  return inputs
    .flatMap((input) => [describeFiles(input), ...input.lines.map((line) => `  ${line}`)])
    .map(printable)
    .join("\n");
}

function describeFiles({ files, first, bytes }: InputSummary): string {
  if (first === undefined) return "reading nothing: there are no records";
  if (first === "-" && files === 1) return "reading standard input";
  const size = bytes === undefined ? "" : `, ${formatBytes(bytes)}`;
  return `reading ${formatCount(files, "file")}${size}: ${first}${files === 1 ? "" : " and so on"}`;
}

const MAX_LISTED_TASKS = 50;

/**
 * Describes a job's tasks. For a chain, describes the first job, because the input of the others
 * does not exist yet.
 *
 * @throws {MapReduceError} the same errors as `runJob`.
 */
export async function describePlan(
  module: URL,
  options: RunOptions,
  asJson: boolean,
): Promise<string> {
  const settings = validated(options, false);
  const loaded = await loadJobModule(module.href, settings.args);
  const job = jobOfStep(loaded, { number: 0, ...(settings.input && { input: settings.input }) });
  const { maps, reduces, totalBytes } = await planned(job, settings);
  const { workers, taskBytes, output } = settings;
  if (asJson) {
    const splits = maps.map(({ source, split }) => ({ source, ...split }));
    return JSON.stringify({
      job: job.name,
      output,
      workers,
      taskBytes,
      reduces,
      totalBytes,
      splits,
    });
  }
  const size = totalBytes === undefined ? "of unknown size" : `of ${formatBytes(totalBytes)}`;
  const unlisted = maps.length - MAX_LISTED_TASKS;
  return [
    `${job.name}: ${formatCount(maps.length, "map task")} ${size}, ${formatCount(reduces, "reduce task")}, ` +
      `${formatCount(workers, "thread")} with ${formatBytes(taskBytes)} each, into ${output}`,
    describeInputs(await inputSummaries(job, maps, settings)),
    ...maps.slice(0, MAX_LISTED_TASKS).map(({ split: { file, start, end, more = [] } }, task) => {
      const others = more.length === 0 ? "" : `, and ${formatNumber(more.length)} more`;
      return `  map ${task}: ${printable(file)}, bytes ${start} to ${end ?? "its end"}${others}`;
    }),
    ...(unlisted > 0 ? [`  and ${unlisted} more`] : []),
    ...(isChain(loaded)
      ? [`then ${formatCount(loaded.next.length, "job")} that read what it writes`]
      : []),
  ].join("\n");
}

/** The report warns about skew if the largest partition is at least this many times the average. */
const MIN_SKEW = 2;
/** Skew is not reported if the reduce phase was shorter than this. */
const MIN_SKEWED_REDUCE_MS = 5_000;

/** Describes a finished job, with warnings for skipped records and likely mistakes. */
export function describeResult(result: JobResult): string {
  const { times, spills, shuffledBytes } = totalOf(result);
  const { recordsIn, bytesIn, splits } = result.previous?.[0] ?? result;
  const bytesPerSecond = times.total > 0 ? (1_000 * bytesIn) / times.total : 0;
  return [
    `${colored("green", "done")}: ${result.output}`,
    ...describeSteps(result),
    `  in     ${formatCount(recordsIn, "record")}, ${formatBytes(bytesIn)} in ${formatCount(splits, "split")}`,
    `  out    ${formatCount(result.recordsOut, "record")}, ${formatBytes(result.bytesOut)}`,
    `  time   ${formatDuration(times.total)} (map ${formatDuration(times.map)}, reduce ${formatDuration(times.reduce)}), ${formatBytes(bytesPerSecond)}/s`,
    `  memory ${formatBytes(result.peakRssBytes)} peak, ${formatCount(spills, "spill")}, ${formatBytes(shuffledBytes)} from map to reduce`,
    ...describeCounters(result).map((counter) => `  ${counter}`),
    ...warnings(result).map((warning) => `${colored("yellow", "warning")}: ${warning}`),
  ].join("\n");
}

function describeCounters({ counters }: JobResult): string[] {
  return Object.entries(counters).map(
    ([name, count]) => `${printable(name)}: ${formatNumber(count)}`,
  );
}

/** Describes each job of a chain. The counters of the last one end the report. */
function describeSteps(result: JobResult): string[] {
  const { previous = [] } = result;
  if (previous.length === 0) return [];
  return [...previous, result].map((step, index) =>
    [
      `  step ${index + 1} of ${previous.length + 1}, ${step.job}: ${formatCount(step.recordsIn, "record")} in, ` +
        `${formatNumber(step.recordsOut)} out, ${formatDuration(step.times.total)}`,
      ...(step === result ? [] : describeCounters(step)),
    ].join(", "),
  );
}

function likelyMistakes(result: JobResult): string[] {
  const { skew, partitions, badRecords, times } = result;
  const found: string[] = [];
  if (partitions > 0 && result.recordsIn > badRecords && result.pairs === 0) {
    found.push(
      "map emitted no pairs; it must call pairs.emit(key, value) instead of returning them",
    );
  }
  if (partitions > 1 && skew >= MIN_SKEW && times.reduce >= MIN_SKEWED_REDUCE_MS) {
    found.push(
      `the largest of ${partitions} partitions has ${skew.toFixed(1)} times the average: ` +
        "a few keys have most of the values; add combine or change partition",
    );
  }
  return found;
}

function warnings(result: JobResult): string[] {
  const { output, previous = [] } = result;
  const { badRecords, failedAttempts } = totalOf(result);
  const found = [
    ...previous.flatMap((step) =>
      likelyMistakes(step).map((text) => `in job "${step.job}", ${text}`),
    ),
    ...likelyMistakes(result),
  ];
  if (badRecords > 0) {
    found.push(`${formatCount(badRecords, "bad record")} skipped; see ${badRecordsPath(output)}`);
  }
  for (const step of previous) {
    if (step.badRecords === 0) continue;
    found.push(`${formatCount(step.badRecords, "bad record")} skipped in job "${step.job}"`);
  }
  if (failedAttempts > 0) {
    found.push(`${formatCount(failedAttempts, "task attempt")} failed and had to be retried`);
  }
  return found;
}
