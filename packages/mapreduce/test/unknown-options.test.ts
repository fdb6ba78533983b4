import { expect, it } from "vitest";
import { clusterJob, fileJournal, startMaster, startWorker } from "../src/cluster/index.ts";
import * as mapreduce from "../src/index.ts";
import * as jobs from "../src/jobs/index.ts";
import { parquetFiles, parquetOutput } from "../src/parquet/index.ts";
import { MemoryDisk } from "../src/testing/index.ts";

const TYPO = { colour: "red" } as never;
const nested = (more: object): never => ({ ...more, colour: "red" }) as never;

const input = mapreduce.textLines("/in");
const output = mapreduce.textFiles();
const map = (): void => {};
const job = jobs.wordCount({ input });
const side = { input, key: String, value: String };
const master = { job: "a", plan: () => Promise.reject(new Error("not planned")) };
const worker = {
  transport: { nodeId: "w", request() {}, onMessage() {}, onStream() {} },
  runTask() {},
} as never;
const inputs = {
  csvFiles: mapreduce.csvFiles,
  jsonArrays: mapreduce.jsonArrays,
  jsonLines: mapreduce.jsonLines,
  textLines: mapreduce.textLines,
  parquetFiles,
};

type Row = [name: string, call: () => unknown];

it.each<Row>([
  ...Object.entries(inputs).flatMap(([name, create]): Row[] => [
    [name, () => create("/in", TYPO)],
    [`the dependencies of ${name}`, () => create("/in", {}, TYPO)],
  ]),
  ["fixedRecords", () => mapreduce.fixedRecords("/in", TYPO)],
  ["csvOutput", () => mapreduce.csvOutput(TYPO)],
  ["jsonLinesFiles", () => mapreduce.jsonLinesFiles(TYPO)],
  ["textFiles", () => mapreduce.textFiles(TYPO)],
  ["parquetOutput", () => parquetOutput(TYPO)],
  ["partitionedDirectories", () => mapreduce.partitionedDirectories(() => ({}), output, TYPO)],
  ["copyToDfs", () => mapreduce.copyToDfs("/none", "no destination", TYPO)],
  ["copyToS3", () => mapreduce.copyToS3("/none", "no destination", TYPO)],
  ["repeatStep", () => mapreduce.repeatStep(() => job, TYPO)],
  ["defineJob", () => mapreduce.defineJob(TYPO)],
  ["defineMapJob", () => mapreduce.defineMapJob(TYPO)],
  [
    "one of several inputs",
    () => mapreduce.defineMapJob({ name: "a", input: [nested({ input, map })], output }),
  ],
  ["runJob", () => mapreduce.runJob(job, TYPO)],
  ["badRecords", () => mapreduce.runJob(job, { output: "/none", badRecords: TYPO })],
  ["the dependencies of runJob", () => mapreduce.runJob(job, { output: "/none" }, TYPO)],
  ["startJob", () => mapreduce.startJob(job, TYPO).result],
  ["averageByKey", () => jobs.averageByKey(TYPO)],
  ["distinct", () => jobs.distinct(TYPO)],
  ["grep", () => jobs.grep(TYPO)],
  ["invertedIndex", () => jobs.invertedIndex(TYPO)],
  ["join", () => jobs.join(TYPO)],
  ["a side of join", () => jobs.join({ left: nested(side), right: side })],
  ["sortRecords", () => jobs.sortRecords(TYPO)],
  ["sortRecordsBy", () => jobs.sortRecordsBy(TYPO)],
  ["topK", () => jobs.topK(TYPO)],
  ["wordCount", () => jobs.wordCount(TYPO)],
  ["MemoryDisk", () => new MemoryDisk(TYPO)],
  ["clusterJob", () => clusterJob("job.js", TYPO)],
  ["fileJournal", () => fileJournal("/none", TYPO)],
  ["startMaster", () => startMaster(TYPO, {} as never)],
  ["tracker", () => startMaster({ ...master, tracker: TYPO }, {} as never)],
  ["the dependencies of startMaster", () => startMaster(master, TYPO)],
  ["startWorker", () => startWorker(TYPO, worker)],
  ["the dependencies of startWorker", () => startWorker({ masters: ["m"], directory: "/w" }, TYPO)],
])("an unknown option is rejected, with the valid ones: %s", async (_, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-job",
    message: expect.stringMatching(/unknown option ".*colour"; valid options: \w/),
  });
});
