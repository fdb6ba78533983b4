import { runJob } from "@quorate/mapreduce";
import { expect, it } from "vitest";
import { setUpDuckDb } from "./duckdb.ts";

const { duckdb, newPath } = await setUpDuckDb();
const JOB = new URL("parquet-length-job.ts", import.meta.url);
const SMALLEST_HEAP = { workers: 1, memoryBytes: 104 * 2 ** 20 };

it.each([
  ["short strings", 1e6, "'user-' || i", ""],
  ["long strings", 5_000, "repeat('x', 20000) || i", ""],
  ["lists", 2_000, "list_transform(range(500), lambda n: i || '-' || n)", ""],
  ["a large dictionary", 8e5, "'user-' || i", ", DICTIONARY_SIZE_LIMIT 1000000"],
])("the smallest heap reads one huge page of %s", async (_, rows, value, settings) => {
  const input = `${newPath()}.parquet`;
  await duckdb.run(
    `COPY (SELECT ${value} AS v FROM range(${rows}) AS t(i)) TO '${input}'
      (ROW_GROUP_SIZE 1048576 ${settings})`,
  );
  const expected = await duckdb.runAndReadAll(`SELECT sum(len(v))::INTEGER FROM '${input}'`);
  const { counters } = await runJob(JOB, { ...SMALLEST_HEAP, input, output: newPath() });
  expect(counters["length"]).toBe(expected.getRows()[0]![0]);
});
