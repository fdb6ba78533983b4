import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import { afterEach, describe, expect, it } from "vitest";
import type { Disk } from "../../src/disk/disk.ts";
import { systemDisk } from "../../src/disk/system-disk.ts";
import { MemoryDisk } from "../../src/testing/index.ts";

interface Fixture {
  readonly disk: Disk;
  /** An empty directory. */
  readonly directory: string;
}

const cleanUps: (() => void)[] = [];
afterEach(() => {
  for (const cleanUp of cleanUps.splice(0)) cleanUp();
});

function systemFixture(): Fixture {
  const directory = mkdtempSync(join(tmpdir(), "quorate-mapreduce-"));
  cleanUps.push(() => rmSync(directory, { recursive: true, force: true }));
  return { disk: systemDisk, directory };
}

function memoryFixture(): Fixture {
  const disk = new MemoryDisk();
  disk.makeDirectory("/directory");
  return { disk, directory: "/directory" };
}

function write(disk: Disk, path: string, text: string): void {
  const file = disk.create(path);
  file.append(Buffer.from(text));
  file.close();
}

function contentOf(disk: Disk, path: string): string {
  const file = disk.open(path);
  const bytes = Buffer.alloc(file.size);
  file.read(bytes, 0);
  file.close();
  return bytes.toString();
}

function codeOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    expect(error).toBeInstanceOf(FileSystemError);
    return (error as FileSystemError).code;
  }
  return "nothing thrown";
}

it.skipIf(process.platform === "win32")("systemDisk does not read a pipe as an empty file", () => {
  const pipe = join(systemFixture().directory, "pipe");
  execFileSync("mkfifo", [pipe]);
  expect(() => systemDisk.open(pipe)).toThrow("it is a pipe or a device");
});

describe.each([
  ["systemDisk", systemFixture],
  ["MemoryDisk", memoryFixture],
])("%s", (_, createFixture) => {
  it("appends and reads by position, with short reads only at the end of the file", () => {
    const { disk, directory } = createFixture();
    const file = disk.create(`${directory}/a`);
    const part = Buffer.from("abc");
    file.append(part);
    part.fill("x");
    file.append(Buffer.from("defg"));
    file.sync();
    file.close();
    const reader = disk.open(`${directory}/a`);
    expect(reader.size).toBe(7);
    const into = Buffer.alloc(4);
    expect(reader.read(into, 1)).toBe(4);
    expect(into.toString()).toBe("bcde");
    expect(reader.read(into, 5)).toBe(2);
    expect(into.subarray(0, 2).toString()).toBe("fg");
    expect(reader.read(into, 7)).toBe(0);
    reader.close();
  });

  it("create rejects an existing file and a missing directory", () => {
    const { disk, directory } = createFixture();
    write(disk, `${directory}/a`, "old");
    expect(codeOf(() => disk.create(`${directory}/a`))).toBe("already-exists");
    expect(contentOf(disk, `${directory}/a`)).toBe("old");
    expect(codeOf(() => disk.create(`${directory}/none/a`))).toBe("not-found");
  });

  it("open rejects a missing file and a directory", () => {
    const { disk, directory } = createFixture();
    expect(codeOf(() => disk.open(`${directory}/none`))).toBe("not-found");
    expect(codeOf(() => disk.open(directory))).toBe("io-error");
  });

  it("rename moves a directory, or a file that may replace another", () => {
    const { disk, directory } = createFixture();
    disk.makeDirectory(`${directory}/from/deep`);
    write(disk, `${directory}/from/deep/a`, "a");
    write(disk, `${directory}/from/b`, "b");
    disk.rename(`${directory}/from`, `${directory}/to`);
    expect(disk.exists(`${directory}/from`)).toBe(false);
    disk.rename(`${directory}/to/b`, `${directory}/to/deep/a`);
    expect(disk.list(`${directory}/to`)).toEqual(["deep"]);
    expect(contentOf(disk, `${directory}/to/deep/a`)).toBe("b");
    expect(codeOf(() => disk.rename(`${directory}/none`, `${directory}/x`))).toBe("not-found");
  });

  it("rename never merges two directories", () => {
    const { disk, directory } = createFixture();
    disk.makeDirectory(`${directory}/one`);
    disk.makeDirectory(`${directory}/two`);
    write(disk, `${directory}/two/kept`, "kept");
    expect(codeOf(() => disk.rename(`${directory}/one`, `${directory}/two`))).toBe("io-error");
    expect(disk.list(directory)).toEqual(["one", "two"]);
    expect(disk.list(`${directory}/two`)).toEqual(["kept"]);
  });

  it("remove is recursive and ignores a missing path", () => {
    const { disk, directory } = createFixture();
    disk.makeDirectory(`${directory}/a/b`);
    write(disk, `${directory}/a/b/c`, "c");
    disk.remove(`${directory}/a`);
    disk.remove(`${directory}/a`);
    expect(disk.list(directory)).toEqual([]);
  });

  it("makeDirectory creates parents and preserves existing contents", () => {
    const { disk, directory } = createFixture();
    disk.makeDirectory(`${directory}/a/b`);
    write(disk, `${directory}/a/b/c`, "c");
    disk.makeDirectory(`${directory}/a/b`);
    expect(contentOf(disk, `${directory}/a/b/c`)).toBe("c");
    expect(codeOf(() => disk.makeDirectory(`${directory}/a/b/c`))).toBe("already-exists");
  });

  it("lists sorted names, and distinguishes files, directories and missing paths", () => {
    const { disk, directory } = createFixture();
    disk.makeDirectory(`${directory}/b`);
    for (const name of ["c", "B", "a"]) write(disk, `${directory}/${name}`, "");
    disk.syncDirectory(directory);
    expect(disk.list(directory)).toEqual(["B", "a", "b", "c"]);
    expect(["a", "b", "none"].map((name) => disk.isDirectory(`${directory}/${name}`))).toEqual([
      false,
      true,
      false,
    ]);
    expect(["a", "b", "none"].map((name) => disk.exists(`${directory}/${name}`))).toEqual([
      true,
      true,
      false,
    ]);
    expect(codeOf(() => disk.list(`${directory}/none`))).toBe("not-found");
  });

  it("a closed file rejects operations, and can be closed again", () => {
    const { disk, directory } = createFixture();
    const writer = disk.create(`${directory}/a`);
    writer.close();
    writer.close();
    expect(codeOf(() => writer.append(Buffer.from("late")))).toBe("closed");
    expect(codeOf(() => writer.sync())).toBe("closed");
    const reader = disk.open(`${directory}/a`);
    reader.close();
    reader.close();
    expect(codeOf(() => reader.read(new Uint8Array(1), 0))).toBe("closed");
  });
});
