import fc from "fast-check";
import { expect, it } from "vitest";
import { RunningQuantile } from "../src/core/running-quantile.ts";

it("is the quantile of the last full window, as sorting them finds it", () => {
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 20 }),
      fc.double({ min: 0, max: 1, noNaN: true }),
      fc.array(fc.oneof(fc.integer({ min: 0, max: 6 }), fc.integer({ min: 0, max: 4_095 })), {
        size: "medium",
      }),
      (size, quantile, numbers) => {
        const running = new RunningQuantile(size, quantile);
        let [window, length, expected] = [[] as number[], 1, 0];
        for (const number of numbers) {
          running.add(number);
          if (window.push(number) === length) {
            const rank = Math.min(length - 1, Math.floor(length * quantile));
            expected = window.toSorted((a, b) => a - b)[rank]!;
            [window, length] = [[], Math.min(size, 2 * length)];
          }
          expect(running.value).toBe(expected);
        }
      },
    ),
  );
});

it("counts numbers above 4,095 as that", () => {
  const running = new RunningQuantile(4, 1);
  running.add(1_000_000);
  expect(running.value).toBe(4_095);
});
