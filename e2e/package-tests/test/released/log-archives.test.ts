import { appendFile, rename } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

it.each(releases("log-archives"))(
  "a checkpoint of $release skips its archives, and reads logs that were rotated since",
  async (recording) => {
    const { readLogs } = await import(join(recording.folder, "program.mjs"));
    const root = await storedData(recording);
    const log = (name: string): string => join(root, "logs", name);
    await rename(log("b.log.1"), log("b.log.2"));
    await appendFile(log("b.log.1"), "b\n");
    await appendFile(log("c.log.1"), "c\n");
    await appendFile(log("old/a.log.1"), "a\n");
    expect((await readLogs(root)).toSorted()).toEqual(["a", "b", "c"]);
  },
);

it.each(releases("forgotten-logs"))(
  "a checkpoint of $release does not read the backup of a log that it has dropped",
  async (recording) => {
    const { readLogs } = await import(join(recording.folder, "program.mjs"));
    const root = await storedData(recording);
    await appendFile(join(root, "logs/a.log"), "new\n");
    expect(await readLogs(root)).toEqual(["new"]);
  },
);
