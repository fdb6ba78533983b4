import { dirname } from "node:path";
import { describe, expect, it } from "vitest";
import { OutputCommitter } from "../../src/output/committer.ts";
import { recoverOutput } from "../../src/result/recover-output.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import {
  crashingEverywhere,
  diskWith,
  filesIn,
  OUTPUT,
  outputOf,
  runJob,
  SURVIVALS,
  write,
} from "./committed-jobs.ts";

describe("OutputCommitter", () => {
  it("publishes the committed attempts as one output, and leaves nothing else", () => {
    const disk = diskWith("first");
    expect(outputOf(disk)).toBe("first");
    expect(disk.list("/data")).toEqual(["out"]);
  });

  it("SPARK-9899: attempts never write into the output, and only one per task is committed", () => {
    const disk = diskWith(undefined);
    const committer = new OutputCommitter({ output: OUTPUT, job: "j" }, { disk });
    committer.begin();
    const directories = [0, 1].map((attempt) =>
      committer.makeAttemptDirectory({ task: 0, attempt }),
    );
    for (const [attempt, directory] of directories.entries()) {
      expect(directory.startsWith(`${OUTPUT}/`)).toBe(false);
      write(disk, `${directory}/part-00000`, `attempt ${attempt}`);
    }
    expect(committer.commitTask({ task: 0, attempt: 1 })).toBe(true);
    expect(committer.commitTask({ task: 0, attempt: 0 })).toBe(false);
    expect(disk.exists(OUTPUT)).toBe(false);
    committer.commitJob(1);
    expect(filesIn(disk, OUTPUT)).toMatchObject({ "part-00000": "attempt 1" });
  });

  it("without overwrite, fails if the output exists at the start or appears later", () => {
    const disk = diskWith("first");
    const exists = expect.objectContaining({ code: "output-exists" });
    expect(() => runJob(disk, "second", false)).toThrow(exists);
    expect(outputOf(disk)).toBe("first");

    const late = new OutputCommitter({ output: "/data/late", job: "late" }, { disk });
    late.begin();
    disk.makeDirectory("/data/late");
    expect(() => late.commitJob(0)).toThrow(exists);
    late.abort();
    expect(disk.list("/data")).toEqual(["late", "out"]);
  });

  it("rejects a URL instead of creating a local directory named after it", () => {
    const options = { output: "s3://bucket/out", job: "j" };
    expect(() => new OutputCommitter(options)).toThrow("the output is a URL (s3://...)");
    expect(() => new OutputCommitter({ ...options, output: "s3:/bucket/out" })).toThrow(
      "one slash",
    );
  });

  it("recognizes and replaces a Parquet output whose _SUCCESS names its job", () => {
    const disk = diskWith(undefined);
    disk.makeDirectory(OUTPUT);
    write(disk, `${OUTPUT}/part-00000.parquet`, "old");
    write(disk, `${OUTPUT}/_SUCCESS`, '{"job":"old","tasks":1}\n');
    expect(new OutputCommitter({ output: OUTPUT, job: "old" }, { disk }).isCommitted()).toBe(true);
    runJob(disk, "new", true);
    expect(outputOf(disk)).toBe("new");
  });

  it("does not build paths from a corrupt intent file", () => {
    const disk = diskWith("first");
    write(disk, "/data/.out.replacing", '{"job":"x/../other"}');
    expect(() => recoverOutput(disk, OUTPUT)).toThrow("is corrupt");
  });

  it("overwrites only job outputs and empty directories", () => {
    const disk = diskWith(undefined);
    disk.makeDirectory(OUTPUT);
    runJob(disk, "over-an-empty-directory", true);
    runJob(disk, "second", true);
    expect(outputOf(disk)).toBe("second");
    disk.remove(`${OUTPUT}/_SUCCESS`);
    expect(() => runJob(disk, "third", true)).toThrow("is not the output of a job");
    expect(disk.list(OUTPUT)).toEqual(["part-00000", "place=far"]);
  });

  it.each(["notes.md", "place=far/chart.png", ".git/HEAD", "weekly/_SUCCESS"])(
    "does not overwrite an output to which %s was added, even after the job has begun",
    (file) => {
      const disk = diskWith("first");
      const late = new OutputCommitter({ output: OUTPUT, job: "late", overwrite: true }, { disk });
      late.begin();
      disk.makeDirectory(dirname(`${OUTPUT}/${file}`));
      write(disk, `${OUTPUT}/${file}`, "mine");
      expect(() => runJob(disk, "second", true)).toThrow(`would delete "${file}"`);
      expect(() => late.commitJob(0)).toThrow(`would delete "${file}"`);
      disk.remove(`${OUTPUT}/${file}`);
      write(disk, `${OUTPUT}/.part-00000.crc`, "");
      runJob(disk, "third", true);
      expect(outputOf(disk)).toBe("third");
    },
  );

  it.each(["Thumbs.db", "desktop.ini", "~$part-00000.csv", "_temporary/0/x", "_logs/job.xml"])(
    "overwrites an output in which another program has left %s",
    (file) => {
      const disk = diskWith("first");
      disk.makeDirectory(dirname(`${OUTPUT}/${file}`));
      write(disk, `${OUTPUT}/${file}`, "");
      runJob(disk, "second", true);
      expect(outputOf(disk)).toBe("second");
    },
  );

  it("a job cannot commit while a task has no committed attempt", () => {
    const disk = diskWith(undefined);
    const committer = new OutputCommitter({ output: OUTPUT, job: "j" }, { disk });
    committer.begin();
    expect(() => committer.commitJob(1)).toThrow("task 0 has no committed attempt");
    committer.abort();
    expect(disk.list("/data")).toEqual([]);
  });

  it("a committed task survives a crash", () => {
    const disk = diskWith(undefined);
    const options = { output: OUTPUT, job: "j" };
    const committer = new OutputCommitter(options, { disk });
    committer.begin();
    const attempt = { task: 0, attempt: 0 };
    const directory = committer.makeAttemptDirectory(attempt);
    disk.makeDirectory(`${directory}/place=far`);
    write(disk, `${directory}/place=far/part-00000`, "j");
    committer.commitTask(attempt);
    disk.crash();
    new OutputCommitter(options, { disk }).commitJob(1);
    disk.crash();
    expect(filesIn(disk, OUTPUT)).toMatchObject({ "place=far/part-00000": "j" });
  });

  it("a full disk fails with no-space, and abort preserves the previous output", () => {
    const disk = diskWith("first");
    disk.fail(({ kind, path }) => kind === "append" && path.endsWith("_SUCCESS"), "no-space");
    const committer = new OutputCommitter(
      { output: OUTPUT, job: "second", overwrite: true },
      { disk },
    );
    committer.begin();
    expect(() => committer.commitJob(0)).toThrow(expect.objectContaining({ code: "no-space" }));
    committer.abort();
    expect(outputOf(disk)).toBe("first");
    expect(disk.list("/data")).toEqual(["out"]);
  });

  describe.each(SURVIVALS)(
    "a crash at any operation (surviving unsynced changes: %s)",
    (_, survival) => {
      it("leaves no output or the complete new one, if none existed", () => {
        const prepare = (): MemoryDisk => diskWith(undefined);
        const seen = new Set<string>();
        const operations = crashingEverywhere(
          prepare,
          (disk) => runJob(disk, "new", false),
          survival,
          (disk, _at, isDone) => {
            recoverOutput(disk, OUTPUT);
            seen.add(outputOf(disk));
            if (isDone) expect(outputOf(disk)).toBe("new");
          },
        );
        expect(operations).toBeGreaterThan(40);
        expect([...seen].sort()).toEqual(["new", "nothing"]);
      });
    },
  );

  it("abort after a failure at any operation leaves only the old or the new output", () => {
    for (let at = 1; ; at += 1) {
      const disk = diskWith("old");
      const failing = disk.operations + at;
      disk.fail(({ number }) => number === failing);
      try {
        runJob(disk, "new", true);
      } catch {
        new OutputCommitter({ output: OUTPUT, job: "new", overwrite: true }, { disk }).abort();
      }
      if (disk.operations < failing) break;
      expect(["old", "new"]).toContain(outputOf(disk));
      expect(disk.list("/data")).toEqual(["out"]);
    }
  });

  it("two processes can complete the same replacement concurrently", () => {
    const steps = crashingEverywhere(
      () => diskWith("old"),
      (disk) => runJob(disk, "new", true),
      () => "all",
      () => undefined,
    );
    for (let at = 1; at < steps; at += 1) {
      const disk = diskWith("old");
      const start = disk.operations;
      // Another process runs the recovery just before this one's operation number `at`.
      let isOther = false;
      disk.fail(({ number }) => {
        if (!isOther && number === start + at) {
          isOther = true;
          recoverOutput(disk, OUTPUT);
        }
        return false;
      });
      runJob(disk, "new", true);
      expect(outputOf(disk)).toBe("new");
      expect(disk.list("/data")).toEqual(["out"]);
    }
  });
});
