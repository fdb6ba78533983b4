import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import * as fc from "fast-check";
import { minimatch } from "minimatch";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { Disk } from "../../src/disk/disk.ts";
import { systemDisk } from "../../src/disk/system-disk.ts";
import { inputFiles, leavingOut } from "../../src/input/input-files.ts";
import { MemoryDisk } from "../../src/testing/index.ts";

function diskWith(files: Iterable<string>): MemoryDisk {
  const disk = new MemoryDisk();
  for (const path of files) {
    disk.makeDirectory(dirname(path));
    disk.create(path).close();
  }
  return disk;
}

/** Makes listing fail for every directory except `directories`. */
function onlyListing(disk: MemoryDisk, directories: readonly string[]): MemoryDisk {
  disk.fail(({ kind, path }) => kind === "list" && !directories.includes(path), "not-permitted");
  return disk;
}

describe("a glob", () => {
  const part = fc.constantFrom(
    "*",
    "**",
    "a",
    "?",
    "a*",
    "{a,b}",
    "[ab]*",
    "!(a)",
    "+(a|b)",
    "{a,c/a}",
    "{a/b,b/a,c}",
    "a**",
    "**b",
    "{a,{b,c/a}}",
    "*.c",
    "*=*",
  );
  const pattern = fc.array(part, { minLength: 1, maxLength: 4 }).map((parts) => parts.join("/"));
  const name = fc.constantFrom("a", "b", "c", "ab", "ba", "x.c", "_a=b");
  const file = fc
    .array(name, { minLength: 1, maxLength: 4 })
    .map((names) => `/in/${names.join("/")}/file.c`);

  it("finds the same files as minimatch applied to every path", async () => {
    await fc.assert(
      fc.property(fc.array(file, { minLength: 1 }), pattern, (paths, glob) => {
        fc.pre(!/^(a\/)*a$/.test(glob));
        const expected = paths.filter((path) => minimatch(path, `/in/${glob}`));
        fc.pre(expected.length > 0);
        const found = inputFiles(diskWith(new Set(paths)), [`/in/${glob}`]);
        expect(found.toSorted()).toEqual([...new Set(expected)].sort());
      }),
      { numRuns: 300 },
    );
  });

  it.each(["d (1)", "d [1]", "d {1,2}", "d ?", "d (1)/_e/f (2)"])(
    "takes the existing directory %s literally",
    (parent) => {
      const files = diskWith([`/in/${parent}/a.txt`, "/in/d 1/a.txt"]);
      for (const glob of ["*.txt", "**/*.txt"]) {
        expect(inputFiles(files, [`/in/${parent}/${glob}`])).toEqual([`/in/${parent}/a.txt`]);
      }
    },
  );

  const disk = (): MemoryDisk =>
    diskWith([
      "/in/LICENSE",
      "/in/2024/12/a.log",
      "/in/2024/11/a.log",
      "/in/2025/01/a.log",
      "/in/node_modules/deep/a.log",
    ]);
  it.each([
    ["/in/LIC*", ["/in"]],
    ["/in/2024/*/*.log", ["/in/2024", "/in/2024/11", "/in/2024/12"]],
    ["/in/20{24,25}/*1/*.log", ["/in", "/in/2024", "/in/2024/11", "/in/2025", "/in/2025/01"]],
    ["/in/{2024/12,2025/01}/*", ["/in", "/in/2024", "/in/2024/12", "/in/2025", "/in/2025/01"]],
    ["/in/2*/**", ["/in", "/in/2024", "/in/2024/11", "/in/2024/12", "/in/2025", "/in/2025/01"]],
  ])("lists only directories that can contain matches: %s", (path, directories) => {
    expect(inputFiles(onlyListing(disk(), directories), [path])).not.toEqual([]);
  });

  it.each(["/in/{../old,new}/*.log", "/in/{/old,new}/*.log", "/{./old,in/new}/*.log"])(
    "never reads only some alternatives of %s",
    (glob) => {
      const files = diskWith(["/in/new/a.log", "/old/b.log"]);
      expect(() => inputFiles(files, [glob])).toThrow("pass each alternative as its own path");
    },
  );

  it("expands a range of numbers", () => {
    const days = ["01", "09", "10", "11"].map((day) => `/in/${day}/a.log`);
    expect(inputFiles(diskWith(days), ["/in/{01..10}/*.log"])).toEqual(days.slice(0, 3));
  });

  it("is rejected if it is negated, with the syntax to use instead", () => {
    expect(() => inputFiles(disk(), ["/in/LIC*", "!/in/LIC*"])).toThrow("!(old*).csv");
    expect(inputFiles(disk(), ["/in/2024/!(11)/*"])).toEqual(["/in/2024/12/a.log"]);
  });
});

it("a directory that starts with _ is read if it is a partition", () => {
  const files = ["/in/_type=order/part-00000", "/in/_type=visit/_day=1/part-00000"];
  const disk = diskWith([...files, "/in/_SUCCESS", "/in/_temporary/a=1/part", "/in/.x=1/part"]);
  expect(inputFiles(disk, ["/in"])).toEqual(files);
  expect(inputFiles(disk, ["/in/**/part-*"])).toEqual(files);
  expect(inputFiles(disk, ["/in/_type=o*/*"])).toEqual(files.slice(0, 1));
});

describe("symbolic links", () => {
  let directory: string;
  beforeEach(() => {
    directory = realpathSync(mkdtempSync(join(tmpdir(), "mapreduce-links-")));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const put = (...names: string[]): void => {
    for (const name of names) {
      mkdirSync(dirname(join(directory, name)), { recursive: true });
      writeFileSync(join(directory, name), name);
    }
  };
  const link = (to: string, name: string): void =>
    symlinkSync(join(directory, to), join(directory, name));
  const found = (disk: Disk, ...paths: string[]): string[] =>
    inputFiles(
      disk,
      paths.map((path) => join(directory, path)),
    ).map((path) => path.slice(directory.length + 1));

  it("may form a cycle; each directory is read once, under its first name", () => {
    put("in/b/file", "in/c/d/file");
    link("in", "in/b/up");
    link("in/c/d", "in/a");
    link("in/c", "in/c/d/up");
    const listed: string[] = [];
    const disk: Disk = {
      ...systemDisk,
      list: (path) => {
        listed.push(realpathSync(path).slice(directory.length + 1));
        return systemDisk.list(path);
      },
    };
    expect(found(disk, "in")).toEqual(["in/a/file", "in/b/file"]);
    expect(listed.toSorted()).toEqual(["in", "in/b", "in/c", "in/c/d"]);
    expect(found(systemDisk, "in/**/file")).toEqual(["in/a/file", "in/b/file"]);
    expect(found(systemDisk, "in/*/*/file")).toEqual(["in/c/d/file"]);
  });

  it("to directories are followed, and a glob ignores links that it cannot match", () => {
    put("elsewhere/file", "in/a.csv");
    link("elsewhere", "in/linked");
    link("in/itself", "in/itself"); // even stat fails on this link
    expect(found(systemDisk, "in/linked", "in/link*/*", "in/*.csv")).toEqual([
      "in/linked/file",
      "in/linked/file",
      "in/a.csv",
    ]);
  });

  it("without a target are listed, so that a volume that is not mounted fails the job", () => {
    put("in/a.log");
    link("volume/b.log", "in/b.log");
    link("in/b.log", "in/current.log");
    mkdirSync(join(directory, "volume"));
    expect(found(systemDisk, "in")).toEqual(["in/a.log", "in/b.log", "in/current.log"]);
  });

  it("to a removed file of their own directory are left out", () => {
    put("in/a.log");
    link("in/removed.log", "in/current.log");
    symlinkSync("current.log", join(directory, "in/latest.log"));
    link("in", "logs");
    expect(found(systemDisk, "in", "logs")).toEqual(["in/a.log", "logs/a.log"]);
  });

  it("to the job's own output are skipped, whether to a directory or to a file", () => {
    put("in/file", "out/part-0");
    link("out", "in/results");
    link("out/part-0", "in/latest");
    link("in", "also-in");
    const own = (...paths: string[]): string[] =>
      leavingOut([join(directory, "out")], () => found(systemDisk, ...paths));
    expect(own("in", "in/**", "in/*")).toEqual(["in/file", "in/file", "in/file"]);
    expect(leavingOut([join(directory, "also-in/results")], () => found(systemDisk, "in"))).toEqual(
      ["in/file"],
    );
  });
});

describe("the job's own output", () => {
  const disk = diskWith(["/in/file", "/in/out/part-0", "/in/output/file"]);
  const own = (...paths: string[]): string[] =>
    leavingOut(["/in/out"], () => inputFiles(disk, paths));

  it("is skipped by every path above it, but its siblings are read", () => {
    const others = ["/in/file", "/in/output/file"];
    expect(own("/in")).toEqual(others);
    expect(own("/")).toEqual(others);
    expect(own("/in/**")).toEqual(others);
    expect(own("/in/*/*", "/in/file")).toEqual(["/in/output/file", "/in/file"]);
  });

  it("is read if a path points at it, so that a result can be rewritten in place", () => {
    expect(own("/in/out", "/in/out/*", "/in/out/part-0")).toEqual(Array(3).fill("/in/out/part-0"));
  });

  it("is mentioned in the error if no other file matches", () => {
    expect(() => own("/in/o?t/*")).toThrow("and so are the job's own output files");
  });
});
