import { type FileSystem, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import { openWal } from "../src/index.ts";
import { BATCH_HEADER, open, recordsOf, segment, stored } from "./disk.ts";

const SEGMENT_BYTES = 100_000;

/** Appends `count` records one at a time, and returns the size of each durable write. */
async function append(disk: MemoryFileSystem, count: number, bytes: number, isWrapper = false) {
  const sizes: number[] = [];
  const openFile = disk.open.bind(disk);
  vi.spyOn(disk, "open").mockImplementation(async (...args) => {
    const file = await openFile(...args);
    const writeDurably = file.writeDurably.bind(file);
    file.writeDurably = (data, position) => (sizes.push(data.length), writeDurably(data, position));
    return file;
  });
  const fileSystem: FileSystem = isWrapper
    ? Object.assign(disk, { underlying: new MemoryFileSystem() })
    : disk;
  const options = { directory: "/log", segmentBytes: SEGMENT_BYTES };
  const wal = await openWal(options, { fileSystem, random: seededRandom(1) });
  for (let at = 0; at < count; at++) await wal.append([Buffer.from(String(at).padEnd(bytes))]);
  return sizes;
}

describe("allocation of disk blocks", () => {
  it("few small batches reach new blocks, and each batch is still one write", async () => {
    const sizes = await append(new MemoryFileSystem(), 128, 200);
    expect(sizes).toHaveLength(128);
    expect(sizes.filter((size) => size > BATCH_HEADER + stored(200))).toHaveLength(2);
  });

  it("no segment grows beyond its size, and all records survive a kill", async () => {
    const disk = new MemoryFileSystem();
    await append(disk, 250, 1_000);
    disk.kill();
    for (const number of [1, 2, 3]) {
      expect(disk.file(`/log/${segment(number)}`).size).toBe(SEGMENT_BYTES);
    }
    const wal = await open(disk, { segmentBytes: SEGMENT_BYTES });
    expect(wal.recovery.cutBytes).toBe(0);
    expect((await recordsOf(wal)).map(Number)).toEqual([...Array(250).keys()]);
  });

  it.each([
    ["large batches", 20_000, false],
    ["a wrapping file system", 200, true],
  ])("no zeros are written for %s", async (_, bytes, isWrapper) => {
    const sizes = await append(new MemoryFileSystem(), 3, bytes, isWrapper);
    expect(new Set(sizes)).toEqual(new Set([BATCH_HEADER + stored(bytes)]));
  });
});
