import { setImmediate } from "node:timers/promises";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { LogCleaner, type LogCleanerParts } from "../src/log-cleaner.ts";
import { open, recordsOf } from "./disk.ts";

/** Compacts a log of one live record followed by 20 superseded ones. */
async function compact(overrides: Partial<LogCleanerParts> = {}) {
  const disk = new MemoryFileSystem();
  const wal = await open(disk);
  await wal.append(["live", ...Array(20).fill("superseded")].map((text) => Buffer.from(text)));
  await using cleaner = new LogCleaner(wal, 0, {
    live: () => 1,
    lastSettled: () => Infinity,
    isLive: (_, record) => Buffer.from(record).toString() === "live",
    moved: () => {},
    ...overrides,
  });
  cleaner.run();
  await setImmediate();
  return { disk, wal, cleaner };
}

describe("LogCleaner", () => {
  it("drops superseded records and makes a durable copy of live ones", async () => {
    const { disk } = await compact();
    disk.crash();
    expect(await recordsOf(await open(disk))).toEqual(["live"]);
  });

  it("finishes a log of several steps while records are superseded", async () => {
    const wal = await open(new MemoryFileSystem(), { segmentBytes: 2 ** 20 });
    const versions = new Map<number, number>();
    const write = (key: number) => {
      versions.set(key, (versions.get(key) ?? 0) + 1);
      return wal.append([Buffer.concat([Buffer.of(key, versions.get(key)!)], 200_000)]);
    };
    for (let at = 0; at < 30; at++) await write(Math.min(at, 7));
    const writes: Promise<unknown>[] = [];
    await using cleaner = new LogCleaner(wal, 0, {
      live: () => versions.size,
      lastSettled: () => {
        writes.push(write(writes.length % 8));
        return Infinity;
      },
      isLive: (_, [key, version]) => versions.get(key!) === version,
      moved: () => {},
    });
    cleaner.run();
    while (wal.lastIndex - wal.firstIndex >= 16) await setImmediate();
    await Promise.all([cleaner.stop(), ...writes]);
    expect(writes.length).toBeGreaterThan(2);
    const stored = new Map();
    for await (const { record } of wal.read(wal.firstIndex)) stored.set(record[0], record[1]);
    expect(stored).toEqual(versions);
  });

  it("catches up with a writer that adds 2 MB during each step", async () => {
    const wal = await open(new MemoryFileSystem(), { segmentBytes: 2 ** 20 });
    const write = () => wal.append(Array.from({ length: 4 }, () => new Uint8Array(500_000)));
    const writes = [write(), write(), write()];
    await Promise.all(writes);
    await using cleaner = new LogCleaner(wal, 8, {
      live: () => 0,
      lastSettled: () => {
        if (writes.length < 12) writes.push(write());
        return Infinity;
      },
      isLive: () => false,
      moved: () => {},
    });
    cleaner.run();
    await setImmediate();
    expect(wal.lastIndex - wal.firstIndex).toBeLessThan(8);
    expect(writes.length).toBeLessThan(12);
  });

  it("examines at most 1 MiB of small records in one step, also after large ones", async () => {
    const wal = await open(new MemoryFileSystem(), { segmentBytes: 2 ** 20 });
    await wal.append(Array.from({ length: 14 }, () => new Uint8Array(500_000)));
    await wal.append(Array.from({ length: 12_000 }, () => new Uint8Array(256)));
    const steps = [];
    await using cleaner = new LogCleaner(wal, 0, {
      live: () => 0,
      lastSettled: () => {
        steps.unshift(0);
        return Infinity;
      },
      isLive: () => {
        steps[0]++;
        return false;
      },
      moved: () => {},
    });
    cleaner.run();
    await setImmediate();
    expect(wal.firstIndex).toBe(wal.lastIndex + 1);
    expect(Math.max(...steps) * 256).toBeLessThanOrEqual(2 ** 20);
  });

  it("drops nothing after the last settled record", async () => {
    const { wal } = await compact({ lastSettled: () => 5 });
    expect(wal.firstIndex).toBe(6);
  });

  it("drops nothing and reports a failure if a callback throws, even undefined", async () => {
    const { wal, cleaner } = await compact({
      isLive: () => {
        throw undefined;
      },
    });
    expect(wal.firstIndex).toBe(1);
    await expect(async () => cleaner.requireSound()).rejects.toBeUndefined();
  });
});
