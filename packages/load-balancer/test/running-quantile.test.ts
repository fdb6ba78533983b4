import * as fc from "fast-check";
import { expect, it } from "vitest";
import { RunningQuantile } from "../src/core/running-quantile.ts";

it("equals the quantile of the last complete window", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 20 }),
      fc.double({ min: 0, max: 1, noNaN: true }),
      fc.array(fc.oneof(fc.integer({ min: 0, max: 6 }), fc.integer({ min: 0, max: 4_095 })), {
        size: "medium",
      }),
      (size, quantile, numbers) => {
        const running = new RunningQuantile(size, quantile);
        let window: number[] = [];
        let length = 1;
        let expected = 0;
        for (const number of numbers) {
          running.add(number);
          if (window.push(number) === length) {
            const rank = Math.min(length - 1, Math.floor(length * quantile));
            expected = window.toSorted((a, b) => a - b)[rank]!;
            window = [];
            length = Math.min(size, 2 * length);
          }
          expect(running.value).toBe(expected);
        }
      },
    ),
  );
});

it("clamps values to 4,095", () => {
  const running = new RunningQuantile(4, 1);
  running.add(1_000_000);
  expect(running.value).toBe(4_095);
});
