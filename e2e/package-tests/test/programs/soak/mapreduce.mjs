import assert from "node:assert/strict";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { runJob, textLines } from "@quorate/mapreduce";
import { wordCount } from "@quorate/mapreduce/jobs";
import { namesOf, signal } from "./steps.mjs";

const job = wordCount({ input: textLines("words.txt") });
export default job;

export const inline = () => jobs(job, {});
export const threads = () => jobs(fileURLToPath(import.meta.url), { workers: 2 });

async function jobs(jobOrFile, options) {
  const scratchDirectory = "scratch";
  await mkdir(scratchDirectory);
  return {
    async cycle(id) {
      const output = `output-${id}`;
      await writeFile("words.txt", namesOf(id, 100).join("\n"));
      const result = await runJob(jobOrFile, { ...options, output, scratchDirectory, signal });
      assert.equal(result.recordsIn, 100);
      await rm(output, { recursive: true });
    },
  };
}
