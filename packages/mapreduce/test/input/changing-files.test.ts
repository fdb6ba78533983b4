import { appendFileSync, cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { describe, expect, it } from "vitest";
import { csvFiles, type Disk, type Split, systemDisk, textLines } from "../../src/index.ts";
import { csvOf, fileWith, pricesOf, readWith, rename, ROWS } from "./changed-reads.ts";

describe("a planned file is still read", () => {
  const read = (change: (path: string) => void, sent?: (split: Split) => Split) => {
    const path = fileWith("a.csv", csvOf(pricesOf(1)));
    return readWith(csvFiles(path), 2, () => change(path), sent);
  };
  const copy = (preserveTimestamps: boolean) => (path: string) => {
    cpSync(path, `${path}.copy`, { preserveTimestamps });
    renameSync(`${path}.copy`, path);
  };
  const fromAnotherMachine = ({ version, ...split }: Split) =>
    JSON.parse(
      JSON.stringify({ ...split, version }, (key, value) => (key === "volume" ? "another" : value)),
    );

  it.each<[string, (path: string) => void, ((split: Split) => Split)?]>([
    ["after rows are appended", (path) => appendFileSync(path, "7,EUR\n")],
    ["after it is restored with its time", copy(true)],
    ["as a copy on another machine", copy(false), fromAnotherMachine],
    [
      "from a journal whose splits have no version",
      copy(false),
      ({ file, start, end }) => ({ file, start, end }),
    ],
  ])("%s", async (_what, change, sent) => {
    expect(await read(change, sent)).toEqual(await read(() => {}));
  });
});

it.each([
  ["another file takes its path", rename, "was replaced"],
  ["it is edited in place", writeFileSync, "was modified"],
])("a file with unchanged ends is rejected if %s", async (_what, change, message) => {
  const path = fileWith("a.csv", csvOf(pricesOf(1)));
  const corrected = csvOf(pricesOf(1).with(ROWS / 2, 19_999));
  await expect(readWith(csvFiles(path), 2, () => change(path, corrected))).rejects.toThrow(message);
});

describe.each(["out", "out/part-*", "."])("a job that reads %s while out is replaced", (path) => {
  function writeResult(directory: string, job: string, parts: number): void {
    mkdirSync(directory);
    for (let part = 0; part < parts; part++) writeFileSync(`${directory}/part-${part}`, job);
    writeFileSync(`${directory}/_SUCCESS`, JSON.stringify({ job }));
  }

  it("never plans the old result's names with the new one's contents", async () => {
    const root = dirname(fileWith("_empty", ""));
    writeResult(`${root}/out`, "old", 1);
    const disk: Disk = {
      ...systemDisk,
      open(file) {
        if (file.endsWith("part-0")) {
          rmSync(`${root}/out`, { recursive: true });
          writeResult(`${root}/out`, "new", 2);
        }
        return systemDisk.open(file);
      },
    };
    const planning = textLines(`${root}/${path}`, {}, { disk }).splits({ splitBytes: 1e6 });
    await expect(planning).rejects.toThrow("was replaced while its files were being listed");
  });

  it("finds the new result between the two renames, or fails", async () => {
    const root = dirname(fileWith(".out.replacing", '{"job":"new"}'));
    writeResult(`${root}/.out.new.old`, "old", 1);
    writeResult(`${root}/.out.new.new`, "new", 2);
    const planning = textLines(`${root}/${path}`).splits({ splitBytes: 1e6 });
    const found = await planning.then(
      ({ length }) => length,
      ({ code }) => code,
    );
    expect(found).toBe(path.includes("*") ? "invalid-input" : 2);
  });
});
