import { seededRandom } from "@quorate/runtime";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Ballot } from "../src/index.ts";
import { BallotSource } from "../src/core/ballot-source.ts";
import { newIdentity, nextIncarnation } from "../src/core/identity.ts";
import { compareBallots, higherBallot, isSameBallot, NO_BALLOT } from "../src/core/ballot.ts";

const ballot: fc.Arbitrary<Ballot> = fc.record({
  round: fc.integer({ min: 1, max: 4 }),
  node: fc.constantFrom("a", "b", "c"),
  incarnation: fc.integer({ min: 1, max: 3 }),
});

describe("ballots", () => {
  it("are totally ordered, and compare as equal only if they are the same", async () => {
    await fc.assert(
      fc.property(ballot, ballot, ballot, (a, b, c) => {
        expect(Math.sign(compareBallots(a, b))).toBe(-Math.sign(compareBallots(b, a)) + 0);
        expect(compareBallots(a, b) === 0).toBe(isSameBallot(a, b));
        if (compareBallots(a, b) <= 0 && compareBallots(b, c) <= 0) {
          expect(compareBallots(a, c)).toBeLessThanOrEqual(0);
        }
        expect(compareBallots(higherBallot(a, b), a)).toBeGreaterThanOrEqual(0);
        expect(compareBallots(a, NO_BALLOT)).toBeGreaterThan(0);
      }),
    );
  });

  it("B1: no two are the same, over restarts and observed ballots", async () => {
    const run = fc.array(fc.option(ballot), { maxLength: 10 });
    await fc.assert(
      fc.property(fc.array(run, { maxLength: 5 }), fc.integer(), (runs, seed) => {
        const given = new Set<string>();
        for (const node of ["a", "b"]) {
          let identity = newIdentity(node, true, seededRandom(`${seed}/${node}`));
          for (const observed of runs) {
            const source = new BallotSource(identity);
            let last = NO_BALLOT;
            for (const other of observed) {
              if (other) source.observe(other);
              const next = source.next();
              expect(compareBallots(next, last)).toBeGreaterThan(0);
              if (other) expect(compareBallots(next, other)).toBeGreaterThan(0);
              const key = `${next.round} ${next.node} ${next.incarnation}`;
              expect(given.has(key)).toBe(false);
              given.add(key);
              last = next;
            }
            identity = nextIncarnation(identity);
          }
        }
      }),
    );
  });

  it("a wiped node gets a new storage ID, does not vote, and reuses no incarnation", () => {
    const random = seededRandom("births");
    const first = newIdentity("a", true, random);
    const second = newIdentity("a", false, random);
    expect([first.votes, second.votes, nextIncarnation(second).votes]).toEqual([
      true,
      false,
      false,
    ]);
    expect(Math.abs(second.storageId - first.storageId)).toBeGreaterThan(1_000_000);
    expect(nextIncarnation(first)).toEqual({ ...first, incarnation: first.incarnation + 1 });
  });
});
