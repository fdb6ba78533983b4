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
  describe.each(SURVIVALS)(
    "a crash at any operation (surviving unsynced changes: %s)",
    (_, survival) => {
      it("leaves the old or the new output, and a second crash does not change which", () => {
        const prepare = (): MemoryDisk => diskWith("old");
        const seen = new Set<string>();
        crashingEverywhere(
          prepare,
          (disk) => runJob(disk, "new", true),
          survival,
          (disk, _at, isDone) => {
            recoverOutput(disk, OUTPUT);
            const found = outputOf(disk);
            seen.add(found);
            disk.crash();
            recoverOutput(disk, OUTPUT);
            expect(outputOf(disk)).toBe(found);
            if (isDone) expect(found).toBe("new");
          },
        );
        expect([...seen].sort()).toEqual(["new", "old"]);
      });

      it("followed by a crash at any operation of the recovery still leaves the new output", () => {
        const prepare = (): MemoryDisk => diskWith("old");
        let recoveries = 0;
        const interrupted = (at: number): MemoryDisk => {
          const disk = prepare();
          disk.stopAt(disk.operations + at);
          expect(() => runJob(disk, "new", true)).toThrow("io-error");
          disk.crash(survival());
          return disk;
        };
        const all = crashingEverywhere(
          prepare,
          (disk) => runJob(disk, "new", true),
          survival,
          () => undefined,
        );
        for (let at = 1; at < all; at += 1) {
          if (!interrupted(at).exists("/data/.out.replacing")) continue;
          crashingEverywhere(
            () => interrupted(at),
            (disk) => recoverOutput(disk, OUTPUT),
            survival,
            (disk) => {
              recoverOutput(disk, OUTPUT);
              expect(outputOf(disk)).toBe("new");
              recoveries += 1;
            },
          );
        }
        expect(recoveries).toBeGreaterThan(0);
      });

      it("identifies the job of a Parquet output, whose _SUCCESS is empty", () => {
        const committer = (disk: MemoryDisk, job: string) =>
          new OutputCommitter({ output: OUTPUT, job, overwrite: true }, { disk });
        const writeParquet = (disk: MemoryDisk): void => {
          const id = { task: 0, attempt: 0 };
          const own = committer(disk, "new");
          own.begin();
          write(disk, `${own.makeAttemptDirectory(id)}/part-00000.parquet`, "new");
          own.commitTask(id);
          own.commitJob(1);
        };
        crashingEverywhere(
          () => diskWith("old"),
          writeParquet,
          survival,
          (disk) => {
            const isNew = committer(disk, "new").isCommitted();
            expect(committer(disk, "old").isCommitted()).toBe(!isNew);
            if (!isNew) writeParquet(disk);
            expect(filesIn(disk, OUTPUT)).toEqual({
              _SUCCESS: "",
              "_job-new": "",
              "part-00000.parquet": "new",
            });
            expect(disk.list("/data")).toEqual(["out"]);
          },
        );
      });

      it("lets the same job resume from its committed tasks", () => {
        crashingEverywhere(
          () => diskWith("old"),
          (disk) => runJob(disk, "new", true),
          survival,
          (disk) => {
            const options = { output: OUTPUT, job: "new", overwrite: true };
            const committer = new OutputCommitter(options, { disk });
            if (!committer.isCommitted()) runJob(disk, "new", true);
            expect(outputOf(disk)).toBe("new");
            expect(disk.list("/data")).toEqual(["out"]);
          },
        );
      });
    },
  );
});
