import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { csvFiles, jsonLines, runJob } from "@quorate/mapreduce";
import { averageByKey, join as joined } from "@quorate/mapreduce/jobs";

const folder = await mkdtemp(join(tmpdir(), "example-"));
const at = (name: string): string => join(folder, name);
await writeFile(at("orders.csv"), "merchant,cents\nm1,950\nm2,400\nm1,1050\n");
await writeFile(at("merchants.jsonl"), '{"id":"m1","name":"Da Mario"}\n{"id":"m2","name":"Pho"}\n');

const averages = averageByKey({
  input: csvFiles(at("orders.csv")), // the first line names the columns
  key: (record) => record.field("merchant"),
  value: (record) => Number(record.field("cents")),
});
await runJob(averages, { output: at("averages") });

const named = joined({
  left: {
    input: jsonLines(at("merchants.jsonl")),
    key: (record) => (record.json() as { id: string }).id,
    value: (record) => (record.json() as { name: string }).name,
  },
  right: {
    input: jsonLines(at("averages")), // a result is an input
    key: (record) => (record.json() as { key: string }).key,
    value: (record) => (record.json() as { average: number }).average,
  },
});
await runJob(named, { output: at("named") });
console.log(await readFile(at("named/part-00000.jsonl"), "utf8"));
await rm(folder, { recursive: true });
