import { setImmediate } from "node:timers/promises";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { openWal, type Wal } from "../src/index.ts";
import { open, pauseNext } from "./disk.ts";

const OPTIONS = { directory: "/log", segmentBytes: 1_024 };

/** Returns the positions of the records that `readAt` does not return unchanged. */
async function mismatches(
  wal: Wal,
  places: readonly number[],
  records: readonly Uint8Array[],
): Promise<readonly number[]> {
  const wrong: number[] = [];
  for (const [at, place] of places.entries()) {
    if (Buffer.compare(await wal.readAt(place), records[at]!) !== 0) wrong.push(at);
  }
  return wrong;
}

describe("places", () => {
  it("readAt returns every record, for any size, batch and segment, also after a restart", async () => {
    const batches = fc.array(fc.array(fc.nat(3_000), { maxLength: 8 }), { maxLength: 12 });
    await fc.assert(
      fc.property(batches, async (sizes) => {
        const dependencies = { fileSystem: new MemoryFileSystem(), random: seededRandom(1) };
        const wal = await openWal(OPTIONS, dependencies);
        let number = 0;
        const records = sizes.map((some) =>
          some.map((size) => new Uint8Array(size).fill(number++ % 251)),
        );
        const placed = await Promise.all(records.map((batch) => wal.appendPlaced(batch)));
        const places = placed.flatMap((some) => [...some]);
        const all = records.flat();
        for (const [at, place] of places.entries())
          expect(await wal.readAt(place)).toEqual(all[at]);
        await wal.close();
        const again = await openWal(OPTIONS, dependencies);
        const seen: number[] = [];
        for await (const { place } of again.read(again.firstIndex)) seen.push(place);
        expect(seen).toEqual(places);
        expect(await mismatches(again, places, all)).toEqual([]);
        await again.close();
      }),
      { numRuns: 10 },
    );
  });

  it("a record whose segment was deleted is out of range", async () => {
    const dependencies = { fileSystem: new MemoryFileSystem(), random: seededRandom(1) };
    const wal = await openWal(OPTIONS, dependencies);
    const [place] = await wal.appendPlaced([new Uint8Array(100)]);
    expect(await wal.readAt(place!)).toHaveLength(100);
    for (let at = 0; at < 20; at++) await wal.append([new Uint8Array(900)]);
    await wal.dropBefore(wal.lastIndex);
    await expect(wal.readAt(place!)).rejects.toMatchObject({ code: "out-of-range" });
    await wal.close();
  });

  it.each(["dropBefore", "close"] as const)("%s lets a readAt in flight finish", async (method) => {
    const disk = new MemoryFileSystem();
    const wal = await open(disk);
    const record = new Uint8Array(5_000).fill(7);
    const [place] = await wal.appendPlaced([record, record]);
    const { reached, resume } = pauseNext(disk, "read");
    const reading = wal.readAt(place!);
    await reached;
    const ending = method === "close" ? wal.close() : wal.dropBefore(2);
    await setImmediate();
    resume();
    expect(Buffer.compare(await reading, record)).toBe(0);
    await ending;
    await wal.close();
    expect(disk.openFiles).toBe(0);
  });

  it("concurrent reads of more segments than the handle cache holds all succeed", async () => {
    const disk = new MemoryFileSystem();
    const wal = await open(disk, { segmentBytes: 512 });
    const records = Array.from({ length: 300 }, (_, at) => Buffer.alloc(5_000, at));
    const places = await wal.appendPlaced(records);
    const found = await Promise.all([...places].map((place) => wal.readAt(place)));
    expect(found.filter((record, at) => !records[at]!.equals(record))).toHaveLength(0);
    await setImmediate();
    expect(disk.openFiles).toBe(256 + 1);
    await wal.close();
    expect(disk.openFiles).toBe(0);
  });
});
