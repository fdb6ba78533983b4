import {
  csvFiles,
  csvOutput,
  defineMapJob,
  type Input,
  type InputRecord,
  type Job,
  jsonLines,
  jsonLinesFiles,
  textLines,
  utf8,
} from "../../../src/index.ts";
import * as jobs from "../../../src/jobs/index.ts";
import { parquetFiles } from "../../../src/parquet/index.ts";

const text = textLines("text");
const orders = csvFiles("orders");
const city = (record: InputRecord): string => record.field("city");
const total = (record: InputRecord): number => record.number("total");

/** Writes each record as JSON, so that a test can compare the records themselves. */
export function echo(input: Input): Job {
  return defineMapJob({
    name: "echo",
    input,
    map: (record, write) => write(input.csv ? [city(record), ...record.csv()] : record.text()),
    output: jsonLinesFiles(),
  });
}

/** The jobs that run on real Hadoop. Their paths are relative to the test's data directory. */
export const catalog: Readonly<Record<string, Job>> = {
  wordCount: jobs.wordCount({ input: text }),
  distinct: jobs.distinct({ input: text }),
  grep: jobs.grep({ input: text, pattern: "the" }),
  sortRecords: jobs.sortRecords({ input: text }),
  sortRecordsBy: jobs.sortRecordsBy({ input: orders, by: (row) => row.field("id"), codec: utf8 }),
  invertedIndex: jobs.invertedIndex({ input: text, document: (line) => `${line.text().length}` }),
  topK: jobs.topK({ input: orders, k: 5, score: total }),
  averageByKey: jobs.averageByKey({
    input: orders,
    key: city,
    value: total,
    output: csvOutput({ columns: ["key", "average"], header: false }),
  }),
  join: jobs.join({
    left: { input: jsonLines("orders cities"), key: city, value: (row) => row.field("country") },
    right: { input: orders, key: city, value: total },
    kind: "outer",
  }),
  spreadsheets: echo(csvFiles("spreadsheets")),
  gb18030: echo(csvFiles("gb18030", { encoding: "gb18030", skipRows: 1 })),
  utf16: echo(textLines("spreadsheets/utf-16le.csv")),
  parquet: echo(parquetFiles("table")),
  slow: defineMapJob({
    name: "slow",
    input: text,
    map(record, write) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
      write(record.text());
    },
    output: jsonLinesFiles(),
  }),
};

// In a task, this message must not become a record.
if (process.env["test_job"]) console.log("loaded");

/** Hadoop passes the setting `test.job` as this variable. */
export default catalog[process.env["test_job"] ?? "sortRecords"] as Job;
