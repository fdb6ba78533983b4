import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  integerBetween,
  pick,
  type Random,
  seededRandom,
  shuffled,
  systemRandom,
} from "../src/index.ts";

function take(random: Random, count: number): number[] {
  return Array.from({ length: count }, () => random.next());
}

describe("seededRandom", () => {
  it("golden vector: the same seed gives the same stream in every release", () => {
    expect(take(seededRandom("quorate"), 4)).toEqual([
      0.87797893117753, 0.6975968163791761, 0.31844555434335853, 0.5864981461738326,
    ]);
    expect(take(seededRandom(42).fork("elections"), 4)).toEqual([
      0.3912611041096561, 0.7668133942806318, 0.5781060814460844, 0.3759928374822272,
    ]);
  });

  it("a seed never collides with a fork of another seed", () => {
    expect(take(seededRandom("1/1:a"), 2)).not.toEqual(take(seededRandom("1").fork("a"), 2));
    expect(take(seededRandom("a").fork("b/1:c"), 2)).not.toEqual(
      take(seededRandom("a").fork("b").fork("c"), 2),
    );
  });

  it("is uniform from 0 to less than 1", () => {
    const counts = Array.from({ length: 10 }, () => 0);
    for (const number of take(seededRandom(1), 100_000)) counts[Math.floor(number * 10)]!++;
    expect(counts).toHaveLength(10);
    // Six standard deviations of a binomial count of 10,000 in 100,000.
    for (const count of counts) expect(Math.abs(count - 10_000)).toBeLessThan(6 * 95);
  });

  it("different seeds give different streams, even if they look alike", () => {
    const seeds = ["1", 1, "", "a", "b", "ab", "ba", 0, -1, 2 ** 32, 2 ** 32 + 1, "a "];
    const streams = seeds.map((seed) => take(seededRandom(seed), 3).join());
    streams.push(take(seededRandom("a").fork("b"), 3).join());
    expect(new Set(streams).size).toBe(streams.length);
  });

  it("a fork depends on seed and label only, not on how many numbers were consumed", async () => {
    await fc.assert(
      fc.property(
        fc.string(),
        fc.string(),
        fc.nat(50),
        fc.nat(50),
        (seed, label, before, other) => {
          const expected = take(seededRandom(seed).fork(label), 5);
          const random = seededRandom(seed);
          take(random, before);
          take(random.fork("another"), other);
          expect(take(random.fork(label), 5)).toEqual(expected);
        },
      ),
    );
  });

  it.each([undefined, NaN, {}, null])("rejects %o as a seed or a label", (value) => {
    expect(() => seededRandom(value)).toThrow("seed must be a string or a number");
    expect(() => seededRandom(1).fork(value)).toThrow("label must be a string or a number");
  });

  it("forking consumes nothing from the stream", () => {
    const random = seededRandom(7);
    random.fork("a");
    expect(take(random, 3)).toEqual(take(seededRandom(7), 3));
  });

  it("forks of different paths differ: (a, b/c) is not (a/b, c)", () => {
    const one = seededRandom(1).fork("a").fork("b/c");
    const other = seededRandom(1).fork("a/b").fork("c");
    expect(take(one, 3)).not.toEqual(take(other, 3));
  });
});

describe("integerBetween", () => {
  it("returns every integer in the inclusive range, and nothing else", () => {
    const random = seededRandom(3);
    const results = new Set(Array.from({ length: 1_000 }, () => integerBetween(random, -2, 3)));
    expect([...results].toSorted((a, b) => a - b)).toEqual([-2, -1, 0, 1, 2, 3]);
    expect(integerBetween(random, 5, 5)).toBe(5);
  });

  it("rejects bounds that are not finite numbers", () => {
    expect(() => integerBetween(systemRandom, "1", 6)).toThrow(
      'min must be a finite number, not "1"',
    );
    expect(() => integerBetween(systemRandom, 1)).toThrow("max must be a finite number");
  });
});

describe("systemRandom", () => {
  it("returns numbers from 0 to less than 1", () => {
    for (const number of take(systemRandom, 100)) {
      expect(number).toBeGreaterThanOrEqual(0);
      expect(number).toBeLessThan(1);
    }
  });
});

describe("pick", () => {
  it("can return every item, and consumes exactly one random number", () => {
    const random = seededRandom(1);
    const picked = new Set(Array.from({ length: 100 }, () => pick(random, ["a", "b", "c"])));
    expect(picked).toEqual(new Set(["a", "b", "c"]));
    const [one, other] = [seededRandom(2), seededRandom(2)];
    pick(one, ["a", "b"]);
    other.next();
    expect(one.next()).toBe(other.next());
  });

  it("returns undefined for an empty array, and rejects a Set", () => {
    expect(pick(systemRandom, [])).toBeUndefined();
    expect(() => pick(systemRandom, new Set([1]))).toThrow("items.length must be");
  });
});

describe("shuffled", () => {
  it("returns every order about equally often and does not modify its input", () => {
    const random = seededRandom(1);
    const items = ["a", "b", "c"];
    const counts = new Map<string, number>();
    for (let round = 0; round < 6_000; round++) {
      const order = shuffled(random, items).join("");
      counts.set(order, (counts.get(order) ?? 0) + 1);
    }
    expect([...counts.keys()].toSorted()).toEqual(["abc", "acb", "bac", "bca", "cab", "cba"]);
    // Six standard deviations of a binomial count of 1,000 in 6,000.
    for (const count of counts.values()) expect(Math.abs(count - 1_000)).toBeLessThan(175);
    expect(items).toEqual(["a", "b", "c"]);
  });
});
