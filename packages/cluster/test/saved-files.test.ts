import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { SavedFiles } from "../src/app/saved-files.ts";

it.each([1, 2, 20])("reports %i saves in a row once, and an identical save never", (count) => {
  const directory = mkdtempSync(join(tmpdir(), "saved-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "a.ts");
  const files = new SavedFiles();
  files.add(path);
  for (let length = 1; length <= count; length++) {
    writeFileSync(`${path}~`, "x".repeat(length));
    renameSync(`${path}~`, path);
    expect(files.poll()).toEqual([]);
  }
  expect(files.poll()).toEqual([path]);
  rmSync(path);
  expect([files.poll(), files.poll()]).toEqual([[], []]);
  writeFileSync(path, "x".repeat(count));
  expect([files.poll(), files.poll()]).toEqual([[], []]);
});
