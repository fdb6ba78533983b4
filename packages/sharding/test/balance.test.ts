import { integerBetween, pick, seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { nextStep } from "../src/core/balance.ts";
import { hashed, hashedSplits } from "../src/index.ts";
import { slotOf } from "../src/hashed.ts";

describe("balancing", () => {
  it("terminates, and leaves no group with many more keys than another", () => {
    for (let seed = 0; seed < 200; seed++) {
      const random = seededRandom(seed);
      const groups = ["g1", "g2", "g3", "g4"].slice(0, integerBetween(random, 2, 4));
      let ranges = Array.from({ length: integerBetween(random, 1, 30) }, () => ({
        group: pick(random, groups),
        keys: integerBetween(random, 0, 5_000),
      }));
      let steps = 0;
      for (let step; (step = nextStep(ranges, groups, 1_000)); steps++) {
        const others = ranges.filter((range) => range !== step.range);
        const { group, keys } = step.range;
        const half = Math.ceil(keys / 2);
        ranges =
          step.kind === "move"
            ? [...others, { group: step.to, keys }]
            : [...others, { group, keys: half }, { group, keys: keys - half }];
        expect(steps).toBeLessThan(500);
      }
      const held = groups.map((name) =>
        ranges.filter(({ group }) => group === name).reduce((sum, { keys }) => sum + keys, 0),
      );
      // A range is moved whole, and holds up to 1,000 keys.
      const most = Math.max(...held);
      expect(most - Math.min(...held)).toBeLessThanOrEqual(Math.max(1_000, most / 10));
    }
  });
});

describe("hashed keys", () => {
  it("use the slots of Redis Cluster, and share a slot if they share a tag", () => {
    expect(slotOf("123456789")).toBe(0x31c3);
    expect(slotOf("{user1000}.following")).toBe(slotOf("{user1000}.followers"));
    expect(slotOf("foo{}{bar}")).not.toBe(slotOf("bar"));
    expect(hashed("foo")).toBe(`${(12_182).toString(16)}/foo`);
  });

  it("spread evenly over the ranges of hashedSplits", () => {
    const splits = hashedSplits(4);
    const counts = [0, 0, 0, 0];
    for (let at = 0; at < 10_000; at++) {
      const key = hashed(`order/${at}`);
      counts[splits.filter((split) => split <= key).length]++;
    }
    for (const count of counts) expect(Math.abs(count - 2_500)).toBeLessThan(250);
  });
});
