import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { initProject } from "../src/init.ts";
import { temporaryDirectory } from "./child.ts";

it.each([
  ["a directory that is not empty", ".", /is not empty; name a new or empty directory/],
  ["a file", ".notes", /cannot use .*ENOTDIR/],
])("init rejects %s, and writes nothing", async (_, name, message) => {
  const { path, remove } = await temporaryDirectory();
  onTestFinished(remove);
  await writeFile(join(path, ".notes"), "mine");
  await expect(initProject(join(path, name))).rejects.toThrow(message);
  expect(await readdir(path)).toEqual([".notes"]);
});
