import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { makeDirectories, makeDirectoriesSync } from "../src/system-directories.ts";

let directory;
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), "quorate-"))));
afterEach(() => rmSync(directory, { recursive: true }));

describe.each([
  ["makeDirectories", makeDirectories],
  ["makeDirectoriesSync", async (path) => makeDirectoriesSync(path)],
])("%s", (_, make) => {
  it("creates all missing directories, even when called concurrently", async () => {
    await Promise.all(["c", "c", "d/"].map((name) => make(join(directory, "a/b", name))));
    expect(["c", "d"].map((name) => existsSync(join(directory, "a/b", name)))).toEqual([
      true,
      true,
    ]);
  });

  it("fails if part of the path is a file", async () => {
    writeFileSync(join(directory, "file"), "");
    await expect(make(join(directory, "file"))).rejects.toMatchObject({ code: "EEXIST" });
    await expect(make(join(directory, "file/a/b"))).rejects.toMatchObject({ code: "ENOTDIR" });
  });

  it.runIf(process.platform === "linux")("fails instead of looping in /proc", async () => {
    await expect(make("/proc/no-such-process/data")).rejects.toMatchObject({ syscall: "mkdir" });
  });
});

it("returns the first directory created and applies the mode to each", async () => {
  expect(await makeDirectories(join(directory, "a/b"), 0o700)).toBe(join(directory, "a"));
  expect(await makeDirectories(join(directory, "a/b"))).toBeUndefined();
  if (process.platform === "win32") return;
  expect(["a", "a/b"].map((name) => statSync(join(directory, name)).mode & 0o777)).toEqual([
    0o700, 0o700,
  ]);
});
