import { readFile } from "@quorate/runtime/internal";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { writeWhole } from "../../src/checkpoint/durable-files.ts";

it("writes small and large parts in order, across several chunks", async () => {
  const disk = new MemoryFileSystem();
  const parts = [600_000, 1, 600_000, 2 ** 20, 0, 5].map((bytes, at) => Buffer.alloc(bytes, at));
  await writeWhole(disk, "/layer", parts);
  expect(Buffer.concat(parts).equals(await readFile(disk, "/layer"))).toBe(true);
});
