import { appendFileSync, cpSync, renameSync, utimesSync } from "node:fs";
import { beforeEach, describe, expect, it } from "vitest";
import { csvFiles, type Split } from "../../src/index.ts";
import { csvOf, fileWith, pricesOf, readWith, rename, warn } from "./changed-reads.ts";

beforeEach(() => void warn.mockClear());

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
    ["after it is touched", (path) => utimesSync(path, 2_000, 2_000)],
    ["after it is restored with its time", copy(true)],
    ["as a copy on another machine", copy(false), fromAnotherMachine],
    [
      "from a journal whose splits have no version",
      copy(false),
      ({ file, start, end }) => ({ file, start, end }),
    ],
  ])("%s", async (_what, change, sent) => {
    expect(await read(change, sent)).toEqual(await read(() => {}));
    expect(warn).not.toHaveBeenCalled();
  });

  it("with one warning after a longer copy is renamed over it", async () => {
    const longer = (path: string) => rename(path, `${csvOf(pricesOf(1))}7,EUR\n`);
    expect(await read(longer)).toEqual(await read(() => {}));
    expect(warn).toHaveBeenCalledOnce();
  });
});
