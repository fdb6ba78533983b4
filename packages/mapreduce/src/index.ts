/**
 * Typed MapReduce jobs that use all cores, stay within a memory limit and commit their output
 * atomically. `./jobs` has built-in jobs, and `./cluster` runs jobs on several machines. The
 * `quorate-mapreduce` command runs them from a shell or on Hadoop.
 *
 * @example
 * ```ts
 * import { defineJob, runJob, sum, textFiles, textLines, uint, utf8 } from "@quorate/mapreduce";
 *
 * const words = defineJob<string, number, string>({
 *   name: "word count",
 *   input: textLines("books/*.txt"),
 *   key: utf8,
 *   value: uint,
 *   map: (record, pairs) => {
 *     for (const word of record.text().split(" ")) pairs.emit(word, 1);
 *   },
 *   combine: sum,
 *   reduce: (word, counts, write) => {
 *     let total = 0;
 *     for (const count of counts) total += count;
 *     write(`${word}\t${total}`);
 *   },
 *   output: textFiles(),
 * });
 * const { recordsIn } = await runJob(words, { output: "words" });
 * ```
 *
 * @packageDocumentation
 */
export {
  defineJob,
  type Emitter,
  type JobDefinition,
  type MapFunction,
  type PartitionFunction,
  type ReduceFunction,
  sortBy,
  type Source,
  type TaskContext,
  type ValueOrder,
} from "./job/define-job.ts";
export {
  defineMapJob,
  type MapJobDefinition,
  type RecordMapFunction,
  type RecordSource,
} from "./job/define-map-job.ts";
export { type Chain, defineChain } from "./job/chain.ts";
export { type FinishedRound, type RepeatOptions, repeatStep } from "./job/repeat.ts";
export { type TypedRecords, typedRecords } from "./job/typed-records.ts";
export type { Job } from "./job/job.ts";
export { eachWord, emitWords } from "./job/each-word.ts";
export type { InputRecord } from "./job/input-record.ts";
export { byRanges, type RangePartition } from "./job/partitioner.ts";

export { type JobRun, type RunDependencies, runJob, startJob } from "./executors/run-job.ts";
export type { JobMetrics } from "./observability/metrics.ts";
export { copyToDfs, type DfsOutputOptions } from "./output/dfs-output.ts";
export { copyToS3, type S3OutputOptions } from "./output/s3-output.ts";
export type { RunOptions } from "./executors/run-options.ts";
export type { InputSummary } from "./executors/input-summary.ts";
export type { JobProgress } from "./executors/job-progress.ts";
export type { JobResult, JobTimes } from "./executors/job-result.ts";

export type { Codec, NumberRange, OrderedCodec } from "./codec/codec.ts";
export { bytes, ByteSink } from "./codec/bytes.ts";
export { float64, int, uint } from "./codec/numbers.ts";
export { json, utf8 } from "./codec/text.ts";
export { descending, tuple } from "./codec/tuple.ts";
export { max, min, sum } from "./job/folds.ts";

export type { Input, ReadOptions, RecordBatch, Split, SplitOptions } from "./input/input.ts";
export { csvFiles, jsonArrays, jsonLines, textLines } from "./input/text-input.ts";
export type { CsvOptions, JsonOptions, TextFileOptions } from "./input/text-input.ts";
export { fixedRecords, type FixedRecordOptions } from "./input/fixed-records.ts";
export { customInput, type CustomReader } from "./input/custom-input.ts";
export type { FileInputDependencies, FileOptions } from "./input/file-input.ts";

export type { Output, PartTarget, RecordWriter } from "./output/output.ts";
export { jsonLinesFiles, textFiles } from "./output/text-files.ts";
export { csvOutput, type CsvOutputOptions } from "./output/csv-output.ts";
export {
  partitionedDirectories,
  type PartitionedOptions,
} from "./output/partitioned-directories.ts";

export type { Disk, DiskReader, DiskWriter } from "./disk/disk.ts";
export { systemDisk } from "./disk/system-disk.ts";
export { MapReduceError, type MapReduceErrorCode, type RecordLocation } from "./mapreduce-error.ts";
