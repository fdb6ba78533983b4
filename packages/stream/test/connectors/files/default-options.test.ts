import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { jsonLines } from "@quorate/records";
import { expect, it, onTestFinished } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  MemorySink,
  type Pipeline,
  runPipeline,
  tumbling,
} from "../../../src/index.ts";
import { filesSource } from "../../../src/connectors/files/index.ts";

interface Row {
  readonly atMs: number;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const TODAY_MS = Math.floor(Date.now() / DAY_MS) * DAY_MS;
/** The timeout catches hangs only. */
const WAIT = { timeout: 30_000, interval: 10 };

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-programs-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

function write(path: string, rows: readonly object[]): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
}

function rowsFrom(startMs: number, count: number, stepMs: number): Row[] {
  return Array.from({ length: count }, (_, at) => ({ atMs: startMs + at * stepMs }));
}

function read(pipeline: Pipeline, directory: string, follow: boolean): DataStream<Row> {
  const source = filesSource({ directory, format: jsonLines<Row>(), follow, pollMs: 10 });
  return pipeline.from(source, { watermarks: boundedDisorder(({ atMs }) => atMs, 1_000) });
}

/** Returns an array that receives the number of rows in each window. */
function countPer(sizeMs: number, rows: DataStream<Row>): readonly number[] {
  const counts: number[] = [];
  rows
    .keyBy(() => "all")
    .window(tumbling(sizeMs))
    .aggregate({ create: () => 0, add: (count) => count + 1, result: (count) => count })
    .map((count) => counts.push(count))
    .to(new MemorySink(), "counts");
  return counts;
}

it("daily files that are sorted newest first are counted in full", async () => {
  const directory = scratch();
  for (let day = 10; day < 30; day++) {
    const rows = rowsFrom(Date.UTC(2024, 0, day), 24, HOUR_MS);
    write(`${directory}/2024-01-${day}.jsonl`, rows.toReversed());
  }
  const pipeline = createPipeline();
  const counts = countPer(HOUR_MS, read(pipeline, directory, false));
  await runPipeline(pipeline).done;
  expect(counts).toEqual(Array(480).fill(1));
});

it("a followed directory whose last file is two days old does not stop windows", async () => {
  const root = scratch();
  const earlier = new Date(Date.now() - 2 * DAY_MS);
  write(`${root}/refunds/1.jsonl`, [{ atMs: earlier.getTime() }]);
  for (const name of ["refunds/1.jsonl", "refunds"])
    utimesSync(`${root}/${name}`, earlier, earlier);
  write(`${root}/orders/1.jsonl`, rowsFrom(TODAY_MS - HOUR_MS, 660, 1_000));
  const pipeline = createPipeline();
  const refunds = read(pipeline, `${root}/refunds`, true);
  const counts = countPer(MINUTE_MS, read(pipeline, `${root}/orders`, true).union(refunds));
  await using run = runPipeline(pipeline);
  await expect.poll(() => counts, WAIT).toEqual([1, ...Array(10).fill(60)]);
  expect(run.dropped.total).toBe(0);
});

it.each([
  ["one file", 14],
  ["daily files", 1],
])("followed daily events that run into the future close their windows, in %s", async (_, size) => {
  const directory = scratch();
  const rows = rowsFrom(TODAY_MS - 3 * DAY_MS + MINUTE_MS, 14, DAY_MS);
  for (let at = 0; at < rows.length; at += size) {
    write(`${directory}/${10 + at}.jsonl`, rows.slice(at, at + size));
  }
  const pipeline = createPipeline();
  const counts = countPer(DAY_MS, read(pipeline, directory, true));
  await using run = runPipeline(pipeline);
  await expect.poll(() => counts, WAIT).toEqual(Array(13).fill(1));
  expect(run.dropped.total).toBe(0);
});
