import { isRegExp } from "node:util/types";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { bytes as bytesCodec } from "../codec/bytes.ts";
import { ORDERED_CODEC, type OrderedCodec } from "../codec/codec.ts";
import type { Input } from "../input/input.ts";
import { byRanges } from "../job/partitioner.ts";
import { INPUT, OUTPUT, SYNC_FUNCTION } from "../job/check-job.ts";
import { defineJob } from "../job/define-job.ts";
import type { InputRecord } from "../job/input-record.ts";
import { type Job, marked } from "../job/job.ts";
import type { Output } from "../output/output.ts";
import { textFiles } from "../output/text-files.ts";
import { defineMapJob } from "../job/define-map-job.ts";
import { validate } from "../mapreduce-error.ts";

export interface SortOptions {
  readonly input: Input;
  /**
   * Receives the records as bytes. With `jsonLinesFiles()`, records of a JSON input stay as they
   * are, and other records become JSON strings.
   *
   * @default textFiles()
   */
  readonly output?: Output<Uint8Array>;
}

export interface SortByOptions<K> extends SortOptions {
  /** Returns a record's sort key. Records with equal keys stay in input order. */
  readonly by: (record: InputRecord) => K;
  /** The codec that orders the keys, such as `utf8`, `float64`, `descending(…)` or `tuple(…)`. */
  readonly codec: OrderedCodec<K>;
}

const RULES: OptionRules<SortOptions> = { input: INPUT, output: OUTPUT };
const SORT_BY_RULES: OptionRules<SortByOptions<unknown>> = {
  ...RULES,
  by: required(SYNC_FUNCTION),
  codec: required(ORDERED_CODEC),
};
const GREP_RULES: OptionRules<GrepOptions> = {
  ...RULES,
  pattern: required(is.either(is.nonEmptyString, { expected: "a RegExp", accepts: isRegExp })),
  invert: is.boolean,
};

const EMPTY = new Uint8Array(0);

/**
 * Sorts all records by their bytes, like `LC_ALL=C sort`. The concatenated output parts are sorted.
 * Each record is its own key, so it is never decoded.
 */
export function sortRecords(options: SortOptions): Job {
  const { input, output = textFiles() } = validate.options("sortRecords", options, RULES);
  const job = defineJob<Uint8Array, Uint8Array, Uint8Array>({
    name: "sort",
    input,
    key: bytesCodec,
    value: bytesCodec,
    map: ({ bytes, start, end }, pairs) => pairs.emitBytes(bytes, start, end, EMPTY),
    partition: byRanges(),
    reduce: (record, times, write) => {
      for (const _ of times) write(record);
    },
    output: recordOutput(input, output),
  });
  return marked({ ...job, copiesRecords: true });
}

/** Sorts all records by a derived key. The concatenated output parts are sorted. */
export function sortRecordsBy<K>(options: SortByOptions<K>): Job {
  validate.options("sortRecordsBy", options, SORT_BY_RULES);
  const { input, by, codec, output = textFiles() } = options;
  const job = defineJob<K, Uint8Array, Uint8Array>({
    name: "sort",
    input,
    key: codec,
    value: bytesCodec,
    map: (record, pairs) => {
      pairs.emit(by(record), record.bytes.subarray(record.start, record.end));
    },
    partition: byRanges(),
    reduce: (_, records, write) => {
      for (const record of records) write(record);
    },
    output: recordOutput(input, output),
  });
  return marked({ ...job, copiesRecords: true });
}

export interface DistinctOptions {
  readonly input: Input;
  /**
   * Receives the records as bytes.
   *
   * @default textFiles()
   */
  readonly output?: Output<Uint8Array>;
}

/** Removes duplicate records, comparing their bytes. */
export function distinct(options: DistinctOptions): Job {
  const { input, output = textFiles() } = validate.options("distinct", options, RULES);
  const job = defineJob<Uint8Array, Uint8Array, Uint8Array>({
    name: "distinct",
    input,
    key: bytesCodec,
    value: bytesCodec,
    map: ({ bytes, start, end }, pairs) => pairs.emitBytes(bytes, start, end, EMPTY),
    combine: (first) => first,
    reduce: (record, _, write) => write(record),
    output: recordOutput(input, output),
  });
  return marked({ ...job, copiesRecords: true });
}

export interface GrepOptions {
  readonly input: Input;
  /** A non-empty substring, or a regular expression, to search for in each record. */
  readonly pattern: string | RegExp;
  /**
   * Selects the records that do not match.
   *
   * @default false
   */
  readonly invert?: boolean;
  /**
   * Receives the records as bytes.
   *
   * @default textFiles()
   */
  readonly output?: Output<Uint8Array>;
}

/**
 * Selects the records that match a pattern, in input order, with one output part per map task. A
 * string is searched for in the bytes, whereas a regular expression requires decoding each record.
 */
export function grep(options: GrepOptions): Job {
  validate.options("grep", options, GREP_RULES);
  const { input, pattern, invert = false, output = textFiles() } = options;
  const matches = typeof pattern === "string" ? containing(pattern) : matching(pattern);
  const job = defineMapJob<Uint8Array>({
    name: "grep",
    input,
    map: (record, write) => {
      if (matches(record) !== invert) write(record.bytes.subarray(record.start, record.end));
    },
    output: recordOutput(input, output),
  });
  return marked({ ...job, copiesRecords: true });
}

function recordOutput(input: Input, output: Output<Uint8Array>): Output<Uint8Array> {
  return output.forInputRecords?.(input.ofRecords?.isJson ?? false) ?? output;
}

function containing(text: string): (record: InputRecord) => boolean {
  const needle = Buffer.from(text);
  return ({ bytes, start, end }) =>
    end - start >= needle.length &&
    Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).includes(needle);
}

function matching(pattern: RegExp): (record: InputRecord) => boolean {
  // With the g or y flag, a search would start where the previous record's match ended.
  const stateless = new RegExp(pattern.source, pattern.flags.replace(/[gy]/g, ""));
  return (record) => stateless.test(record.text());
}
