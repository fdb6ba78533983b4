import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { GroupSpool } from "../../src/sort/group-spool.ts";
import { MemoryDisk } from "../../src/testing/index.ts";

describe("GroupSpool", () => {
  it("returns the values in order, from memory and from disk", async () => {
    const values = fc.array(fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 20 }));
    await fc.assert(
      fc.property(values, fc.integer({ min: 1, max: 100 }), (groups, memoryBytes) => {
        const disk = new MemoryDisk();
        const spool = new GroupSpool(disk, "/spool", memoryBytes);
        for (const group of groups) {
          for (const value of group) spool.add(value, 0, value.length);
          const found = [...spool.values()].map((value) => [...value]);
          expect(found).toEqual(group.map((value) => [...value]));
          spool.clear();
        }
        spool.close();
        expect(disk.list("/")).toEqual([]);
      }),
    );
  });
});
