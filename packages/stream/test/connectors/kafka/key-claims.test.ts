import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { KeyClaims } from "../../../src/connectors/kafka/tasks/key-claims.ts";

const claim = fc.record({
  operator: fc.constantFrom("sum", "join"),
  key: fc.constantFrom<string | number | bigint | boolean>("1", 1, 1n, true, "true", "north"),
  partition: fc.nat(2),
});

describe("KeyClaims", () => {
  it("finds a split exactly when one operator has one key in two partitions", () => {
    fc.assert(
      fc.property(fc.array(claim, { maxLength: 8 }), (all) => {
        const claims = new KeyClaims(["sum", "join"], 100);
        for (const { operator, key, partition } of all) claims.add(operator, key, partition);
        const isSplit = all.some((a) =>
          all.some(
            (b) => a.operator === b.operator && a.key === b.key && a.partition !== b.partition,
          ),
        );
        expect(claims.split !== undefined).toBe(isSplit);
      }),
    );
  });

  it("publishes a claim once, and ignores operators that are not checked", () => {
    const claims = new KeyClaims(["sum"], 100);
    expect([claims.add("sum", "a", 0), claims.add("sum", "a", 0)]).toEqual([true, false]);
    expect([claims.add("other", "a", 0), claims.add("other", "a", 1)]).toEqual([false, false]);
    expect(claims.split).toBeUndefined();
  });

  it("checks every key up to the limit, and a sample that includes new keys beyond it", () => {
    const claims = new KeyClaims(["sum"], 1_000);
    let published = 0;
    for (let key = 0; key < 100_000; key++) {
      if (key === 1_000) expect([published, claims.isSampling]).toEqual([1_000, false]);
      if (claims.add("sum", `order ${key}`, 0)) published++;
    }
    expect(claims.isSampling).toBe(true);
    expect(published).toBeLessThan(5_000);
    expect(claims.split).toBeUndefined();
    for (let key = 98_000; key < 100_000; key++) claims.add("sum", `order ${key}`, 1);
    expect(claims.split).toMatchObject({ partition: 1, otherPartition: 0 });
  });
});
