import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, it, onTestFinished } from "vitest";
import { defineChain, defineMapJob, runJob, textLines, typedRecords } from "../../src/index.ts";
import { streamingMap } from "../../src/streaming/index.ts";
import { runPart } from "../streaming/run-part.ts";

const values = [
  ...(await fc.sample(fc.jsonValue(), { seed: 1, numRuns: 300 })),
  2 ** 60,
  "a\tb\r\n",
  "",
];
const boxes = typedRecords<{ value: unknown }>();
const plain = typedRecords<unknown>();
const expected = values.map((value) => `${JSON.stringify(value)}\n`).join("");

const writer = (path: string) =>
  defineMapJob({
    name: "write",
    input: textLines(path),
    map: (_, write) => values.forEach((value) => write({ value })),
    output: boxes.output,
  });
const reader = (previous: string) =>
  defineMapJob({
    name: "read",
    input: boxes.input(previous),
    map: (record, write) => write(boxes.read(record).value),
    output: plain.output,
  });

it("a step reads the records that the previous step wrote", async () => {
  const directory = mkdtempSync(join(tmpdir(), "quorate-typed-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [input, output] = [join(directory, "in"), join(directory, "out")];
  writeFileSync(input, "once\n");
  await runJob(defineChain("copy", writer(input), reader), { output });
  expect(readFileSync(join(output, "part-00000.jsonl"), "utf8")).toBe(expected);
});

it("a Hadoop task reads the records that a task of another job wrote", async () => {
  const written = await runPart(streamingMap, writer("in"), "once\n");
  const { out } = await runPart(streamingMap, reader("between"), written.out);
  expect(out.toString()).toBe(expected);
});
