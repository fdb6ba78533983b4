import * as fc from "fast-check";
import { expect, it } from "vitest";
import { MinHeap } from "../src/min-heap.ts";

it("MinHeap agrees with a sorted array under any sequence of pushes and pops", async () => {
  const steps = fc.array(fc.option(fc.nat(20), { freq: 3 }), { size: "medium" });
  await fc.assert(
    fc.property(steps, (values) => {
      const heap = new MinHeap<number>((a, b) => a < b);
      let sorted = [];
      for (const value of values) {
        if (value === null) expect(heap.pop()).toBe(sorted.shift());
        else {
          heap.push(value);
          sorted = [...sorted, value].sort((a, b) => a - b);
        }
      }
      expect([heap.size, heap.peek()]).toEqual([sorted.length, sorted[0]]);
    }),
  );
});
