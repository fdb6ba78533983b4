import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { openWal, type Wal } from "../src/index.ts";
import { pack, type PackedRecords } from "../src/packed-records.ts";
import { segmentName } from "../src/segment-name.ts";

const FIRST = `/log/${segmentName(1)}`;

function open(fileSystem: MemoryFileSystem, isPacked: boolean): Promise<Wal> {
  const options = { directory: "/log", segmentBytes: 512, isPacked };
  return openWal(options, { fileSystem, random: seededRandom(1) });
}

function run(...texts: string[]): PackedRecords {
  const bytes = Buffer.concat(texts.map((text) => pack(Buffer.from(text)).bytes));
  return { bytes, count: texts.length };
}

function textsOf(wal: Wal): Promise<string[]> {
  return Array.fromAsync(wal.read(1), ({ record }) => Buffer.from(record).toString());
}

async function byteAt(
  disk: MemoryFileSystem,
  path: string,
  offset: number,
  flip = 0,
): Promise<number> {
  const file = await disk.open(path);
  const byte = new Uint8Array(1);
  await file.read(byte, offset);
  await file.writeDurably(Uint8Array.of(byte[0]! ^ flip), offset);
  await file.close();
  return byte[0]!;
}

it.each([
  [1, false],
  [2, true],
])("a log of version %i keeps it, whatever a later open requests", async (version, isPacked) => {
  const disk = new MemoryFileSystem();
  await (await open(disk, isPacked)).close();
  const wal = await open(disk, !isPacked);
  const long = "x".repeat(400);
  await wal.appendPacked([run("a", ""), run(long)]);
  await wal.append([Buffer.from(long)]);
  expect(await wal.appendPacked([run("b")])).toBe(5);
  await wal.close();
  const segments = (await disk.list("/log")).filter((name) => name.endsWith(".wal"));
  expect(segments.length).toBeGreaterThan(1);
  for (const name of segments) expect(await byteAt(disk, `/log/${name}`, 8)).toBe(version);
  expect(await textsOf(await open(disk, false))).toEqual(["a", "", long, long, "b"]);
});

it("a run of any length is read back, also if it outgrows the batch's buffer", async () => {
  const disk = new MemoryFileSystem();
  const wal = await open(disk, true);
  const texts = Array.from({ length: 8 }, (_, at) => "x".repeat(600 * 3 ** at + at));
  for (const text of texts) await wal.appendPacked([run(text)]);
  disk.crash();
  const lengths = (await textsOf(await open(disk, true))).map(({ length }) => length);
  expect(lengths).toEqual(texts.map(({ length }) => length));
});

describe("one wrong bit at any offset of a packed batch", () => {
  // The segment header has 64 bytes. The batch has 48, then 17 of records and 7 of padding.
  const offsets = Array.from({ length: 72 }, (_, at) => 64 + at);

  async function written(offset: number, later: PackedRecords[]): Promise<MemoryFileSystem> {
    const disk = new MemoryFileSystem();
    const wal = await open(disk, true);
    await wal.appendPacked([run("ab", "cde"), run("")]);
    await wal.appendPacked(later);
    disk.crash();
    await byteAt(disk, FIRST, offset, 1);
    return disk;
  }

  it("is corruption if a later batch follows", async () => {
    for (const offset of offsets) {
      const disk = await written(offset, [run("later")]);
      await expect(open(disk, true)).rejects.toMatchObject({ code: "damaged" });
    }
  });

  it("is a torn write otherwise, and the whole batch is discarded", async () => {
    for (const offset of offsets) {
      expect(await textsOf(await open(await written(offset, []), true))).toEqual([]);
    }
  });
});

it("a packed log refuses calls that need places", async () => {
  await using wal = await open(new MemoryFileSystem(), true);
  await expect(wal.appendPlaced([Uint8Array.of(1)])).rejects.toThrow("have no places");
  await expect(wal.readAt(2 ** 32 + 112)).rejects.toThrow("have no places");
  expect(wal.lastIndex).toBe(0);
});
