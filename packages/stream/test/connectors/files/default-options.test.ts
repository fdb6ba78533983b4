import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { jsonLines } from "@quorate/records";
import { expect, it, onTestFinished, vi } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  MemorySink,
  type Pipeline,
  runPipeline,
  tumbling,
} from "../../../src/index.ts";
import { filesSource } from "../../../src/files.ts";

interface Row {
  readonly atMs: number;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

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

it("a link without a target is reported, because its volume may not be mounted", async () => {
  using warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const directory = scratch();
  write(`${directory}/a.jsonl`, [{ atMs: 1 }]);
  for (const name of ["b.jsonl", ".lock"]) symlinkSync(`${scratch()}/b`, `${directory}/${name}`);
  const rows = await Array.fromAsync(read(createPipeline(), directory, false).results());
  expect(rows).toEqual([{ atMs: 1 }]);
  expect(warnings.mock.calls.map(([warning]) => String(warning))).toEqual([
    expect.stringContaining("links without a target: b.jsonl. "),
  ]);
});
