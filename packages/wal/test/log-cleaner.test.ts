import { setImmediate } from "node:timers/promises";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { LogCleaner, type LogCleanerParts } from "../src/index.ts";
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
