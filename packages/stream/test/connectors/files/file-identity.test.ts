import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { filesSink, filesSource, type FilesSourceOptions } from "../../../src/files.ts";
import { createPipeline, runPipeline } from "../../../src/index.ts";
import { append, batchesOf, diskWith, Follower, lines, positionsOf, recordsOf } from "./reading.ts";

const rows = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix} ${at} with some padding`);
const text = (all: readonly string[]): string => all.map((row) => `${row}\n`).join("");

/** Returns a function that runs the source from the positions of its previous run. */
function runs(
  fileSystem: MemoryFileSystem,
  options: FilesSourceOptions<string> = lines,
): () => Promise<string[]> {
  let positions = positionsOf([]);
  return async () => {
    const batches = await batchesOf(filesSource(options, { fileSystem }), positions);
    positions = positionsOf(batches, positions);
    return batches.flatMap(({ records }) => records);
  };
}

describe.each([
  ["plain", (all: string) => Buffer.from(all)],
  ["compressed", (all: string) => gzipSync(all)],
  ["UTF-16", (all: string) => Buffer.from(`\ufeff${all}`, "utf16le")],
])("%s files that share their first 4 KiB", (_, pack) => {
  const monday = [...rows("same", 200), ...rows("monday", 20)];
  const tuesday = [...rows("same", 200), ...rows("tuesday", 90)];

  it("a new file does not continue a removed one, even under its name", async () => {
    const replacedBy = async (name: string) => {
      const disk = await diskWith({ a: pack(text(monday)) });
      const run = runs(disk);
      await run();
      await disk.remove("/in/a");
      await append(disk, name, pack(text(tuesday)));
      return run();
    };
    expect(await replacedBy("b")).toEqual(tuesday);
    expect(await replacedBy("a")).toEqual(tuesday);
  });

  it("renamed files keep their own positions", async () => {
    const disk = await diskWith({ a: pack(text(monday)), b: pack(text(tuesday)) });
    const run = runs(disk);
    await run();
    await disk.rename("/in/a", "/in/d");
    await disk.rename("/in/b", "/in/c");
    expect(await run()).toEqual([]);
  });
});

describe("rotated logs that matches does not select", () => {
  const onlyLog = { ...lines, matches: (name: string) => name === "app.log" };

  it("dated archives that a position of 0.2.0 does not list are not read", async () => {
    const disk = await diskWith({ "app.log": "b\n", "app.log.2026-03-01": "old\n" });
    let positions = new Map<string, unknown>([
      ["app.log", { at: 2, head: "620a", isEnd: true, archives: [] }],
    ]);
    const read: string[] = [];
    for (const day of [2, 3]) {
      await append(disk, "app.log", `end of ${day}\n`);
      await disk.rename("/in/app.log", `/in/app.log.2026-03-0${day}`);
      await append(disk, "app.log", `after ${day}\n`);
      const batches = await batchesOf(filesSource(onlyLog, { fileSystem: disk }), positions);
      positions = new Map(positionsOf(batches, positions));
      read.push(...batches.flatMap(({ records }) => records));
    }
    expect(read).toEqual(["end of 2", "after 2", "end of 3", "after 3"]);
  });

  it("a finished file that is put aside under another name is forgotten", async () => {
    const disk = await diskWith({ "app.log": "a\n" });
    const source = filesSource(onlyLog, { fileSystem: disk });
    const positions = positionsOf(await batchesOf(source));
    await disk.rename("/in/app.log", "/in/done");
    expect((await batchesOf(source, positions)).at(-1)).toMatchObject({ isRemoved: true });
  });

  it("a long log resumes after it was compressed", async () => {
    const disk = await diskWith({ "app.log": text(rows("a", 400)) });
    const run = runs(disk, onlyLog);
    await run();
    await disk.remove("/in/app.log");
    await append(disk, "app.log.1.gz", gzipSync(`${text(rows("a", 400))}rest\n`));
    expect(await run()).toEqual(["rest"]);
  });

  it.each(["", "a1\n"])("two rotations of %j lose nothing, from any checkpoint", async (start) => {
    const disk = await diskWith({ "app.log": start, "app.log.1": "archive\n" });
    const source = filesSource(onlyLog, { fileSystem: disk });
    const before = await batchesOf(source);
    await append(disk, "app.log", start ? "a2\n" : "a1\na2\n");
    await disk.remove("/in/app.log.1");
    await append(disk, "app.log.3.gz", gzipSync("archive\n"));
    await disk.rename("/in/app.log", "/in/app.log.2");
    await append(disk, "app.log.1", "b\n");
    await append(disk, "app.log.1.gz", gzipSync("b\n"));
    await append(disk, "app.log", "c\n");
    const after = await batchesOf(source, positionsOf(before));
    for (let count = 0; count <= after.length; count++) {
      const done = [...before, ...after.slice(0, count)];
      const rest = await recordsOf(disk, onlyLog, positionsOf(done));
      const all = [...done.flatMap(({ records }) => records), ...rest];
      expect(all.toSorted()).toEqual(["a1", "a2", "b", "c"]);
    }
  });

  it("a log that is rotated while empty is read when it is written", async () => {
    const disk = await diskWith({ "app.log": "" });
    const follower = await Follower.start(disk, onlyLog);
    await disk.rename("/in/app.log", "/in/app.log.1");
    await append(disk, "app.log", "new\n");
    await follower.poll();
    await append(disk, "app.log.1", "late\n");
    await follower.poll();
    expect(follower.records).toEqual(["new", "late"]);
  });

  it("a position without archives does not make old rotated files new", async () => {
    const disk = await diskWith({ "app.log": "b\n", "app.log.1": "a\n", "app.log.2": "old\n" });
    const stored = new Map([["app.log", { at: 2, head: "610a", isEnd: true }]]);
    expect(await recordsOf(disk, onlyLog, stored)).toEqual(["b"]);
  });

  it("a file that appears without a rotation is not read", async () => {
    const disk = await diskWith({ "app.log": "a\n" });
    const run = runs(disk, onlyLog);
    await run();
    await append(disk, "app.log.1", "other\n");
    expect(await run()).toEqual([]);
  });
});

it("a log that is removed during a scan is not repeated from its compressed copy", async () => {
  const disk = await diskWith({ "app.log.1": "one\n" });
  const follower = await Follower.start(disk, lines);
  await append(disk, "app.log.1.gz", gzipSync("one\n"));
  const open = disk.open.bind(disk);
  let opens = 0;
  disk.open = async (path, options) => {
    // The first opening belongs to the listing.
    if (path.endsWith(".gz") && ++opens === 2) await disk.remove("/in/app.log.1");
    return open(path, options);
  };
  await follower.poll(4);
  expect(follower.records).toEqual(["one"]);
});

describe("copytruncate", () => {
  it.each([
    [3, ""],
    [400, ""],
    [3, "between\n"],
    [400, "between\n"],
  ])("repeats none of %i records, with %j written after the copy", async (count, between) => {
    const log = text(rows("a", count));
    const disk = await diskWith({ "app.log": log });
    const follower = await Follower.start(disk, lines);
    await append(disk, "app.log.1", log.slice(0, 30));
    await follower.poll();
    await append(disk, "app.log.1", log.slice(30));
    await append(disk, "app.log", between);
    await follower.poll();
    disk.file("/in/app.log").truncate(0);
    await append(disk, "app.log", "new\n");
    await follower.poll(12);
    expect(text(follower.records)).toBe(`${log}${between}new\n`);
  });

  it("a file that only starts like the log is not a copy", async () => {
    const disk = await diskWith({ data: text(rows("a", 400)) });
    const run = runs(disk);
    await run();
    await append(disk, "data.1", `${text(rows("a", 300))}other\n`);
    expect(await run()).toHaveLength(301);
  });
});

describe("filesSource on a real directory", () => {
  async function temporaryDirectory(): Promise<string> {
    const directory = await mkdtemp(join(tmpdir(), "quorate-files-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    return directory;
  }

  async function read(options: Partial<FilesSourceOptions<string>>): Promise<string[]> {
    const batches = await batchesOf(filesSource({ ...lines, ...options }));
    return batches.flatMap(({ records }) => records).toSorted();
  }

  it.runIf(process.platform === "linux")("reads names that are not UTF-8", async () => {
    const directory = await temporaryDirectory();
    const path = (name: string): Buffer =>
      Buffer.concat([Buffer.from(`${directory}/`), Buffer.from(name, "latin1")]);
    await mkdir(path("\xb1\xb1"));
    await writeFile(path("\xb1\xb1/\xe8.csv"), "a\n");
    await writeFile(path("\xb1\xb1/\xe9.csv"), "b\n");
    expect(await read({ directory, recursive: true })).toEqual(["a", "b"]);
  });

  it("awaits matches, and skips a link only if its target is read", async () => {
    const directory = await temporaryDirectory();
    await writeFile(join(directory, "app-1.log"), "a\n");
    await writeFile(join(directory, "other"), "b\n");
    await symlink("app-1.log", join(directory, "current"));
    expect(await read({ directory })).toEqual(["a", "b"]);
    const matches = (name: string) => Promise.resolve(name === "current");
    expect(await read({ directory, matches })).toEqual(["a"]);
    const stored = { at: 2, head: "610a", isEnd: true };
    const positions = new Map(["app-1.log", "current"].map((name) => [name, stored]));
    const batches = await batchesOf(filesSource({ ...lines, directory }), positions);
    expect(batches.flatMap(({ records }) => records)).toEqual(["b"]);
  });

  it.each([
    ["", {}, 1],
    ["out", { recursive: true }, 1],
    ["day=1", {}, 1],
    ["out", {}, 0],
    ["_out", { recursive: true }, 0],
    ["", { matches: (name: string) => name.endsWith(".csv") }, 0],
  ])("is rejected only if it selects the output in %j with %o", async (below, options, isLoop) => {
    const directory = await temporaryDirectory();
    const pipeline = createPipeline();
    pipeline
      .from(filesSource({ ...lines, directory, ...options }))
      .to(filesSink({ directory: join(directory, below), encode: String }), "out");
    const outcome = await runPipeline(pipeline).done.catch(({ code }) => code);
    expect(outcome).toBe(isLoop ? "invalid-graph" : "finished");
  });
});
