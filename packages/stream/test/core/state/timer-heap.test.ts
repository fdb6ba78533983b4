import * as fc from "fast-check";
import { expect, it } from "vitest";
import { KeyTimer } from "../../../src/core/state/key-timer.ts";
import { TimerHeap } from "../../../src/core/state/timer-heap.ts";

it("timers are ordered by time, and then by when they were added", async () => {
  // Times that differ by a fraction or by 2 ** 32 have the same hash.
  const times = fc.oneof(fc.nat(20), fc.constantFrom(1.5, 2.5, 2 ** 32 + 1, -3, Infinity));
  const steps = fc.oneof({ arbitrary: times, weight: 2 }, fc.record({ removed: fc.nat(30) }));
  const property = fc.property(fc.array(steps, { maxLength: 200, size: "max" }), (all) => {
    const heap = new TimerHeap<number>();
    const sorted: KeyTimer<number>[] = [];
    const remove = (at: number): void => {
      for (const timer of sorted.splice(at, 1)) heap.remove(timer);
    };
    for (const [sequence, step] of all.entries()) {
      if (typeof step === "number") {
        const timer = new KeyTimer(0, "event", step, 0, sequence);
        heap.add(timer);
        sorted.splice(sorted.findLastIndex(({ timeMs }) => timeMs <= step) + 1, 0, timer);
      } else remove(step.removed % (sorted.length + 1));
      expect(heap.earliest?.sequence).toBe(sorted[0]?.sequence);
    }
    for (; sorted.length > 0; remove(0)) expect(heap.earliest?.sequence).toBe(sorted[0]!.sequence);
    expect(heap.size).toBe(0);
  });
  await fc.assert(property, { seed: 1 });
});
