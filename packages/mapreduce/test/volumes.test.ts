import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { partitionedDirectories, systemDisk, textFiles } from "../src/index.ts";
import { inputFiles } from "../src/input/input-files.ts";
import { OutputCommitter } from "../src/output/committer.ts";
import { MemoryDisk } from "../src/testing/index.ts";

describe("a mounted volume", () => {
  it.each([true, false])(
    "is rejected as the output before any work (overwrite: %s)",
    (overwrite) => {
      const disk = Object.assign(new MemoryDisk(), { isMountPoint: () => true });
      disk.makeDirectory("/out");
      const committer = new OutputCommitter({ output: "/out", job: "a", overwrite }, { disk });
      expect(() => committer.begin()).toThrow(/mounted volume.*out.result/);
      expect(disk.list("/")).toEqual(["out"]);
    },
  );

  it("is distinguished from a directory and from a link to a volume", ({ skip }) => {
    skip(!existsSync("/dev/null"), "not applicable without /dev");
    const root = mkdtempSync(join(tmpdir(), "quorate-volumes-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    mkdirSync(join(root, "plain"));
    symlinkSync("/dev", join(root, "link"));
    const paths = ["/dev", join(root, "plain"), join(root, "link")];
    expect(paths.filter((path) => systemDisk.isMountPoint!(path))).toEqual(["/dev"]);
  });

  it.each(["/in", "/in/**"])(
    "is read as %s without lost+found, and errors name their path",
    (input) => {
      const disk = new MemoryDisk();
      disk.makeDirectory("/in/lost+found");
      disk.create("/in/words").close();
      disk.fail(({ kind, path }) => kind === "list" && basename(path) !== "in", "not-permitted");
      expect(inputFiles(disk, [input]).map((file) => basename(file))).toEqual(["words"]);
      disk.makeDirectory("/in/private");
      expect(() => inputFiles(disk, [input])).toThrow("in/private: permission denied");
    },
  );
});

class CaseInsensitiveDisk extends MemoryDisk {
  override exists(path: string): boolean {
    const names = this.isDirectory(dirname(path)) ? this.list(dirname(path)) : [];
    return names.some((name) => name.toLowerCase() === basename(path).toLowerCase());
  }
}

function writePartitions(disk: MemoryDisk, tasks: readonly (readonly string[])[]): string[] {
  const output = partitionedDirectories((city: string) => ({ city, day: 1 }), textFiles());
  const committer = new OutputCommitter({ output: "/out", job: "a" }, { disk });
  committer.begin();
  for (const [task, cities] of tasks.entries()) {
    const id = { task, attempt: 0 };
    const writer = output.open({ disk, folder: committer.makeAttemptDirectory(id), part: task });
    for (const city of cities) writer.write(city);
    writer.close();
    committer.commitTask(id);
  }
  committer.commitJob(tasks.length);
  return disk.list("/out");
}

it.each([
  ["one task", [["Berlin", "berlin"]]],
  ["two tasks", [["Berlin"], ["berlin"]]],
])("partitions of %s that differ in case never share a directory", (_, tasks) => {
  expect(writePartitions(new MemoryDisk(), tasks)).toEqual([
    "_SUCCESS",
    "city=Berlin",
    "city=berlin",
  ]);
  expect(() => writePartitions(new CaseInsensitiveDisk(), tasks)).toThrow(/berlin.*ignores case/);
});
