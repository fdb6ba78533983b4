import { appendFile, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

const NAMES = {
  "a.log": (number: number) => `a.log.${number}`,
  "b.log": (number: number) => `b.log-202605011${number}`,
  "c.log": (number: number) => `old/c.log.${number}`,
};

it.each(releases("rotated-logs"))(
  "a checkpoint of $release loses and repeats no line of logs that were rotated since",
  async (recording) => {
    const { readLogs } = await import(join(recording.folder, "program.mjs"));
    const root = await storedData(recording);
    const path = (name: string): string => join(root, "logs", name);
    for (const number of [3, 4]) {
      const written: string[] = [];
      for (const [log, rotated] of Object.entries(NAMES)) {
        const [last, next] = [`end ${number} of ${log}`, `start ${number} of ${log}`];
        await appendFile(path(log), `${last}\n`);
        await writeFile(path(`${rotated(number)}.gz`), gzipSync(await readFile(path(log))));
        await rm(path(log));
        await appendFile(path(log), `${next}\n`);
        written.push(last, next);
      }
      expect((await readLogs(root)).toSorted()).toEqual(written.toSorted());
    }
  },
);
