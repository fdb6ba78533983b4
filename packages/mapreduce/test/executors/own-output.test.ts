import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { clusterJob } from "@quorate/mapreduce/cluster";
import { wordCount } from "@quorate/mapreduce/jobs";
import {
  defineChain,
  defineMapJob,
  type Job,
  runJob,
  textFiles,
  textLines,
} from "@quorate/mapreduce";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "mapreduce-own-"));
  mkdirSync(join(directory, "more"));
  writeFileSync(join(directory, "a"), "a\n");
  writeFileSync(join(directory, "more", "b"), "b\n");
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Writes each record with a mark. */
const marking = (paths: string | string[]): Job =>
  defineMapJob<string>({
    name: "marking",
    input: textLines(paths),
    map: (record, write) => write(`${record.text()}!`),
    output: textFiles(),
  });

function resultIn(output: string): string[] {
  const parts = readdirSync(output).filter((name) => name.startsWith("part-"));
  return parts
    .flatMap((name) => readFileSync(join(output, name), "utf8").split("\n").slice(0, -1))
    .sort();
}

describe("a job whose output is in its input gives the same result on every run", () => {
  it("for directories, globs and several paths", async () => {
    const output = join(directory, "out");
    for (const paths of [
      directory,
      `${directory}/**`,
      [join(directory, "a"), `${directory}/*/*`],
    ]) {
      for (let run = 0; run < 3; run++) {
        await runJob(marking(paths), { output, overwrite: true });
        expect(resultIn(output)).toEqual(["a!", "b!"]);
      }
    }
  });

  it("for a chain, in which no step reads the output or intermediate files as input", async () => {
    const output = join(directory, "out");
    const chain = defineChain("chain", marking(directory), (previous) =>
      marking([previous, directory]),
    );
    for (let run = 0; run < 2; run++) {
      await runJob(chain, {
        output,
        overwrite: true,
        scratchDirectory: join(directory, "scratch"),
      });
      expect(resultIn(output)).toEqual(["a!", "a!!", "b!", "b!!"]);
    }
  });

  it("on a cluster, whose master plans the splits", async () => {
    const output = join(directory, "out");
    await runJob(marking(directory), { output });
    const module = new URL("./jobs/word-count.ts", import.meta.url);
    const run = { job: "again", slots: 2, input: directory, output, overwrite: true };
    const { splits } = await clusterJob(module, run).plan();
    const files = splits.flatMap(({ split }) => [split, ...(split.more ?? [])]);
    expect(files.map(({ file }) => file)).toEqual([
      join(directory, "a"),
      join(directory, "more", "b"),
    ]);
  });

  it("on a cluster where only the master knows the input", async () => {
    const module = new URL("./jobs/word-count.ts", import.meta.url);
    const own = [{ file: join(directory, "a"), start: 0, end: 2 }];
    const run = { job: "told", slots: 2, input: directory, output: join(directory, "out") };
    const { splits } = await clusterJob(module, { ...run, splits: own }).plan();
    expect(splits).toEqual([{ source: 0, split: own[0] }]);
  });

  it("but an output that is itself the input is rewritten in place", async () => {
    await runJob(marking(directory), { output: join(directory, "out") });
    const output = join(directory, "out");
    await runJob(marking(output), { output, overwrite: true });
    expect(resultIn(output)).toEqual(["a!!", "b!!"]);
  });
});

it("a chain rejects an existing output before it reads its input", async () => {
  const first = wordCount({ input: textLines("/nowhere") });
  const chain = defineChain("twice", first, (counts) => wordCount({ input: textLines(counts) }));
  await expect(runJob(chain, { output: join(directory, "more") })).rejects.toMatchObject({
    code: "output-exists",
  });
});
