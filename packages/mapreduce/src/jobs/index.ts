/**
 * Built-in jobs for common tasks. Their source also shows how to write a job. `distinct`,
 * `sortRecords`, `wordCount` and `grep` with a string work on bytes and never decode a record.
 *
 * @example
 * ```ts
 * import { textLines } from "@quorate/mapreduce";
 * import { wordCount } from "@quorate/mapreduce/jobs";
 *
 * export default wordCount({ input: textLines("books") });
 * ```
 *
 * @packageDocumentation
 */
export { type Average, averageByKey, type AverageByKeyOptions } from "./numbers.ts";
export { type Ranked, topK, type TopKOptions } from "./numbers.ts";
export { join, type Joined, type JoinOptions, type JoinSide } from "./join.ts";
export { distinct, type DistinctOptions, grep, type GrepOptions } from "./records.ts";
export { type SortByOptions, type SortOptions, sortRecords, sortRecordsBy } from "./records.ts";
export { invertedIndex, type InvertedIndexOptions, type Posting } from "./words.ts";
export { wordCount, type WordCountOptions } from "./words.ts";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
