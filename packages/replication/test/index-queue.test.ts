import * as fc from "fast-check";
import { expect, it } from "vitest";
import { IndexQueue } from "../src/driver/write/index-queue.ts";

const action = fc.constantFrom("set", "set", "delete", "sweep");
const steps = fc.array(fc.tuple(action, fc.nat(12)), { size: "medium" });

it("an index queue behaves as a sorted map, in any order of additions and deletions", async () => {
  await fc.assert(
    fc.property(steps, fc.constantFrom(0, 2 ** 40), (all, base) => {
      const queue = new IndexQueue<object>();
      const model = new Map<number, object>();
      for (const [step, [kind, offset]] of all.entries()) {
        const index = base + offset;
        for (const map of [queue, model]) {
          if (kind === "set") map.set(index, { step });
          if (kind === "delete") map.delete(index);
        }
        const expected = [...model].toSorted(([a], [b]) => a - b);
        const visited: unknown[] = [];
        queue.each((at, value) => {
          visited.push([at, value]);
          if (kind === "sweep" && at <= index) for (const map of [queue, model]) map.delete(at);
        });
        expect([visited, queue.size]).toEqual([expected, model.size]);
      }
    }),
  );
});
