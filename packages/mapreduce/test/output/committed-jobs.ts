import { join } from "node:path";
import { seededRandom } from "@quorate/runtime";
import { expect } from "vitest";
import { OutputCommitter } from "../../src/output/committer.ts";
import { MemoryDisk, type Survival } from "../../src/testing/index.ts";

export const OUTPUT = "/data/out";

export function write(disk: MemoryDisk, path: string, text: string): void {
  const file = disk.create(path);
  file.append(Buffer.from(text));
  file.sync();
  file.close();
}

function contentOf(disk: MemoryDisk, path: string): string {
  const file = disk.open(path);
  const bytes = Buffer.alloc(file.size);
  file.read(bytes, 0);
  return bytes.toString();
}

/** Returns the contents of all files below a directory, by relative path. */
export function filesIn(disk: MemoryDisk, directory: string): Record<string, string> {
  const files: Record<string, string> = {};
  for (const name of disk.list(directory)) {
    const path = join(directory, name);
    if (!disk.isDirectory(path)) files[name] = contentOf(disk, path);
    else {
      for (const [below, text] of Object.entries(filesIn(disk, path))) {
        files[`${name}/${below}`] = text;
      }
    }
  }
  return files;
}

/** Returns the job whose parts are at the output path, or "nothing". Fails if they are mixed. */
export function outputOf(disk: MemoryDisk): string {
  if (!disk.exists(OUTPUT)) return "nothing";
  const { _SUCCESS: success, ...parts } = filesIn(disk, OUTPUT);
  const texts = new Set(Object.values(parts));
  expect(texts.size).toBe(1);
  const [text = ""] = texts;
  expect(Object.keys(parts)).toEqual(["part-00000", "place=far/part-00001"]);
  expect(JSON.parse(success ?? "")).toEqual({ job: text, tasks: 2 });
  return text;
}

/** Runs a job of two tasks, one of which has two attempts. Each part contains the job's ID. */
export function runJob(disk: MemoryDisk, job: string, overwrite: boolean): void {
  const committer = new OutputCommitter({ output: OUTPUT, job, overwrite }, { disk });
  committer.begin();
  const first = committer.makeAttemptDirectory({ task: 0, attempt: 0 });
  write(disk, `${first}/part-00000`, "written by a losing attempt");
  const second = committer.makeAttemptDirectory({ task: 0, attempt: 1 });
  write(disk, `${second}/part-00000`, job);
  committer.commitTask({ task: 0, attempt: 1 });
  const other = committer.makeAttemptDirectory({ task: 1, attempt: 0 });
  disk.makeDirectory(`${other}/place=far`);
  write(disk, `${other}/place=far/part-00001`, job);
  committer.commitTask({ task: 1, attempt: 0 });
  committer.commitJob(2);
}

export function diskWith(job: string | undefined): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory("/data");
  disk.syncDirectory("/");
  if (job !== undefined) runJob(disk, job, false);
  return disk;
}

export const SURVIVALS: [name: string, survival: () => Survival][] = [
  ["nothing", () => "nothing"],
  ["all", () => "all"],
  ...Array.from({ length: 4 }, (_, seed): [string, () => Survival] => [
    `some (${seed})`,
    () => seededRandom(`survival-${seed}`),
  ]),
];

/**
 * Runs `action` on a fresh disk repeatedly, crashing at its first operation, its second, and so on.
 */
export function crashingEverywhere(
  prepare: () => MemoryDisk,
  action: (disk: MemoryDisk) => void,
  survival: () => Survival,
  check: (disk: MemoryDisk, at: number, isDone: boolean) => void,
): number {
  for (let at = 1; ; at += 1) {
    const disk = prepare();
    disk.stopAt(disk.operations + at);
    let isDone = true;
    try {
      action(disk);
    } catch {
      isDone = false;
    }
    disk.crash(survival());
    check(disk, at, isDone);
    if (isDone) return at;
  }
}
