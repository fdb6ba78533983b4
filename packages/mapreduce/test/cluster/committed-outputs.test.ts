import { seededRandom } from "@quorate/runtime";
import { describe, expect, test } from "vitest";
import { committedOutputs } from "../../src/cluster/committed-output.ts";
import { threadTasks } from "../../src/cluster/index.ts";
import { stepOutput } from "../../src/cluster/step-output.ts";
import { OutputCommitter } from "../../src/output/committer.ts";
import { MemoryDisk, type Survival } from "../../src/testing/index.ts";

const STEPS = 3;
const OPTIONS = { output: "/data/out", job: "chain" };

/** The journaled state of a three-step chain. It survives any fault of the disk. */
interface Journal {
  step: number;
  isCommitted: boolean;
  attempts: number;
}

function write(disk: MemoryDisk, path: string, text: string): void {
  const file = disk.create(path);
  file.append(Buffer.from(text));
  file.sync();
  file.close();
}

function read(disk: MemoryDisk, path: string): string {
  const file = disk.open(path);
  const bytes = new Uint8Array(file.size);
  file.read(bytes, 0);
  file.close();
  return Buffer.from(bytes).toString();
}

/** Resumes the chain from the journal, like a cluster. Each step appends its number. */
async function resume(disk: MemoryDisk, journal: Journal): Promise<void> {
  const outputs = committedOutputs(OPTIONS, { disk });
  for (; ; journal.step++, journal.isCommitted = false) {
    const { step } = journal;
    const output = outputs(step, STEPS);
    await output.begin();
    if (!journal.isCommitted) {
      const before = step === 0 ? "" : read(disk, `${pathOf(step - 1)}/part-00000`);
      const attempt = { kind: "reduce", task: 0, attempt: journal.attempts++ } as const;
      const committer = new OutputCommitter(stepOutput(OPTIONS, step, STEPS), { disk });
      write(disk, `${committer.makeAttemptDirectory(attempt)}/part-00000`, `${before}${step}`);
      await output.commit(attempt);
      journal.isCommitted = true;
    }
    await output.finish(1, []);
    if (step + 1 === STEPS) return;
  }
}

const pathOf = (step: number): string => stepOutput(OPTIONS, step, STEPS).output;

function newDisk(): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory("/data");
  disk.syncDirectory("/");
  return disk;
}

const newJournal = (): Journal => ({ step: 0, isCommitted: false, attempts: 0 });

describe("the outputs of a chain's steps", () => {
  const SURVIVALS: [name: string, survival: () => Survival][] = [
    ["nothing unsynced survives", () => "nothing"],
    ["anything may survive", () => seededRandom("what survives")],
  ];

  test.each(SURVIVALS)(
    "after a power cut at any operation (%s), the chain resumes and leaves only its output",
    async (_, survival) => {
      const whole = newDisk();
      await resume(whole, newJournal());
      const { operations } = whole;
      expect(operations).toBeGreaterThan(50);
      for (let at = newDisk().operations + 1; at <= operations; at++) {
        const disk = newDisk();
        const journal = newJournal();
        disk.stopAt(at);
        await resume(disk, journal).catch(() => {});
        disk.crash(survival());
        await resume(disk, journal);
        expect(disk.list("/data"), `after operation ${at}`).toEqual(["out"]);
        expect(read(disk, "/data/out/part-00000")).toBe("012");
      }
    },
  );

  test("an attempt that starts after the job is committed creates no files", async () => {
    const disk = newDisk();
    await resume(disk, newJournal());
    const work = { kind: "reduce", task: 0, attempt: 9, segments: [] } as const;
    const request = { spec: { output: OPTIONS }, work, sources: [] };
    const attempt = threadTasks().runTask(request, { disk, directory: "/w", memoryBytes: 2 ** 24 });
    await expect(attempt).rejects.toMatchObject({ code: "output-exists" });
    expect(disk.list("/data")).toEqual(["out"]);
  });

  test("abort in any step leaves nothing", async () => {
    for (let failing = 0; failing < STEPS; failing++) {
      const disk = newDisk();
      const journal = newJournal();
      disk.fail(({ kind }) => kind === "create" && journal.step === failing, "no-space");
      await expect(resume(disk, journal)).rejects.toMatchObject({ code: "no-space" });
      expect(journal.step).toBe(failing);
      await committedOutputs(OPTIONS, { disk })(failing, STEPS).abort();
      expect(disk.list("/data")).toEqual([]);
    }
  });
});
