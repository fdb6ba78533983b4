import { systemFileSystem } from "@quorate/runtime";
import { openFile } from "@quorate/runtime/internal";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { DiskBudget } from "../src/replicate/archive/disk-budget.ts";
import type { HistoryFile } from "../src/replicate/archive/history-names.ts";

const BLOCK_BYTES = 16;
const disk = vi.hoisted(() => ({ blocks: 1_000, bavail: 0, bsize: 0 }));
vi.mock("node:fs/promises", async (importOriginal) => ({
  ...(await importOriginal<object>()),
  statfs: async () => disk,
}));

const sum = (sizes: readonly number[]): number => sizes.reduce((all, size) => all + size, 0);

/** Returns files in memory, on a file system that claims to lie on the mocked disk. */
async function filesOf(sizes: readonly number[]) {
  const fileSystem = Object.assign(new MemoryFileSystem(), { underlying: systemFileSystem });
  for (const [at, size] of sizes.entries()) {
    await using file = await openFile(fileSystem, `/${at}`, { create: "new" });
    await file.write(new Uint8Array(size), 0);
  }
  return { fileSystem, files: sizes.map((_, at) => ({ name: String(at) }) as HistoryFile) };
}

test("a history leaves the reserve and as much again as it takes, and loses only its oldest excess", async () => {
  const situations = fc.record({
    sizes: fc.array(fc.integer({ min: 1, max: 500 }), { minLength: 1 }),
    freeBlocks: fc.nat(200),
    stateBytes: fc.nat(300),
    maxBytes: fc.oneof(fc.constant(Infinity), fc.integer({ min: 1, max: 3_000 })),
    reserve: fc.record({ bytes: fc.nat(1_000), states: fc.nat(3) }),
  });
  await fc.assert(
    fc.asyncProperty(situations, async ({ sizes, freeBlocks, stateBytes, maxBytes, reserve }) => {
      Object.assign(disk, { bavail: freeBlocks, bsize: BLOCK_BYTES });
      const { fileSystem, files } = await filesOf(sizes);
      const fitsWithout = (count: number): boolean => {
        const usedBytes = sum(sizes.slice(count));
        const freeBytes = freeBlocks * BLOCK_BYTES + sum(sizes.slice(0, count));
        const neededBytes = reserve.bytes + reserve.states * stateBytes + usedBytes;
        return usedBytes <= maxBytes && freeBytes >= neededBytes;
      };
      const excess = files.filter((_, at) => !fitsWithout(at));
      const budget = new DiskBudget(fileSystem, "/", { maxBytes, reserve });
      expect(await budget.measure(files, stateBytes)).toEqual(excess);
      expect(budget.usedBytes).toBe(sum(sizes.slice(excess.length)));
    }),
  );
});
