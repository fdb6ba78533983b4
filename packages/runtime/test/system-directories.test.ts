import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { makeDirectories, makeDirectoriesSync } from "../src/index.ts";

let folder;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "quorate-"))));
afterEach(() => rmSync(folder, { recursive: true }));

describe.each([
  ["makeDirectories", makeDirectories],
  ["makeDirectoriesSync", async (path) => makeDirectoriesSync(path)],
])("%s", (_, make) => {
  it("makes all that is missing, also when several do so at once", async () => {
    await Promise.all(["c", "c", "d/"].map((name) => make(join(folder, "a/b", name))));
    expect(["c", "d"].map((name) => existsSync(join(folder, "a/b", name)))).toEqual([true, true]);
  });

  it("refuses a file in the way", async () => {
    writeFileSync(join(folder, "file"), "");
    await expect(make(join(folder, "file"))).rejects.toMatchObject({ code: "EEXIST" });
    await expect(make(join(folder, "file/a/b"))).rejects.toMatchObject({ code: "ENOTDIR" });
  });

  it.runIf(process.platform === "linux")("gives up where no directory can be made", async () => {
    await expect(make("/proc/no-such-process/data")).rejects.toMatchObject({ syscall: "mkdir" });
  });
});

it("tells the first that it made, and gives each the mode", async () => {
  expect(await makeDirectories(join(folder, "a/b"), 0o700)).toBe(join(folder, "a"));
  expect(await makeDirectories(join(folder, "a/b"))).toBeUndefined();
  if (process.platform === "win32") return;
  expect(["a", "a/b"].map((name) => statSync(join(folder, name)).mode & 0o777)).toEqual([
    0o700, 0o700,
  ]);
});
