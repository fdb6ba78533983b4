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

it.each(releases("long-archives"))(
  "a checkpoint of $release tells its archive from a rotation with the same long header",
  async (recording) => {
    const { readLogs } = await import(join(recording.folder, "program.mjs"));
    const root = await storedData(recording);
    const log = (name: string): string => join(root, "logs", name);
    await rename(log("a.log.1"), log("a.log.3"));
    await rename(log("a.log"), log("a.log.2"));
    await appendFile(log("a.log.1"), `${"# a setting\n".repeat(500)}unseen\n`);
    await appendFile(log("a.log"), "new\n");
    const lines: string[] = await readLogs(root);
    expect(lines.filter((line) => !line.startsWith("#"))).toEqual(["unseen", "new"]);
  },
);
