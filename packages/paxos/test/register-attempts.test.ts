import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { NO_BALLOT } from "../src/core/ballot.ts";
import { Attempts } from "../src/register/core/attempts.ts";
import { type Cell, type Mark, MAX_MARKS, written } from "../src/register/core/cell.ts";
import { unanimousQuorumsOf, quorumsOf } from "../src/register/core/config-quorums.ts";
import { nodesOf, type RegisterConfig } from "../src/register/core/register-config.ts";
import { RewriteTally } from "../src/register/core/rewrite-tally.ts";
import { parseVersion, showVersion } from "../src/register/core/version.ts";

const OWN = 1_000;
const VALUE = new Uint8Array(1);

describe("tracing an earlier attempt", () => {
  // The reference implementation keeps the key's whole history.
  const others = fc.array(fc.integer({ min: 1, max: 12 }), { maxLength: 30 });

  it("is never wrong, and is conclusive while fewer than MAX_MARKS writers followed", async () => {
    await fc.assert(
      fc.property(others, others, fc.boolean(), (before, after, isChosen) => {
        let sequence = 0;
        const step = (cell: Cell | undefined, incarnation: number): Cell =>
          written(cell, VALUE, { incarnation, sequence: ++sequence }, 0);
        const base = before.reduce<Cell | undefined>(step, undefined);
        const attempts = new Attempts<string>(OWN);
        const own = ++sequence;
        attempts.add(base, 5, own, "done");
        const mark: Mark = { incarnation: OWN, sequence: own };
        const begun = isChosen ? written(base, VALUE, mark, 0) : base;
        const trace = attempts.trace(after.reduce<Cell | undefined>(step, begun), 0);
        if (trace.kind === "applied") expect(isChosen).toBe(true);
        if (trace.kind === "none") expect(isChosen).toBe(false);
        if (trace.kind === "lost-track") {
          expect(new Set(after).size).toBeGreaterThanOrEqual(MAX_MARKS);
        }
      }),
    );
  });

  it("is inconclusive if the key was garbage-collected in between", () => {
    const attempts = new Attempts<string>(OWN);
    attempts.add(undefined, 5, 1, "done");
    expect(attempts.trace(undefined, 4).kind).toBe("none");
    expect(attempts.trace(undefined, 5).kind).toBe("lost-track");
    const anew = written(undefined, VALUE, { incarnation: 7, sequence: 1 }, 6);
    expect(attempts.trace(anew, 0).kind).toBe("lost-track");
  });

  it("distinguishes a retry from the earlier attempt", () => {
    const attempts = new Attempts<string>(OWN);
    attempts.add(undefined, 5, 1, "first");
    attempts.add(undefined, 6, 2, "second");
    const cell = written(undefined, VALUE, { incarnation: OWN, sequence: 1 }, 0);
    expect(attempts.trace(cell, 0)).toEqual({ kind: "applied", results: "first" });
  });
});

describe("the quorums of a configuration", () => {
  const names = ["n1", "n2", "n3", "n4", "n5", "n6"];
  const members = fc
    .subarray(names, { minLength: 1, maxLength: 5 })
    .map((some) => some.map((node) => ({ node, storageId: 0, joined: 0 })));
  const config = (
    some: RegisterConfig["members"],
    next: RegisterConfig["members"] | undefined,
  ): RegisterConfig => ({ epoch: 0, members: some, next, forgotten: NO_BALLOT });

  it("every phase-1 quorum of a step sees the values chosen in the previous step", async () => {
    await fc.assert(
      fc.property(members, members, (from, to) => {
        const steps = [config(from, undefined), config(from, to), config(to, undefined)];
        for (const [at, step] of steps.entries()) {
          for (const later of steps.slice(at, at + 2)) {
            // Quorums intersect within each step and from the first to the second. From the second
            // to the third, safety holds because the second step rewrote all keys.
            expect(intersect(step, later)).toBe(true);
            // A promise must also stop the lower ballots of the next step.
            expect(intersect(later, step)).toBe(true);
          }
        }
      }),
      { numRuns: 60 },
    );
  });

  it("a key counts as rewritten only when the ballots of both majorities have risen", () => {
    const [a, b] = ["a", "b"].map((node) => [{ node, storageId: 0, joined: 0 }]);
    const tally = new RewriteTally(quorumsOf(config(a!, b)));
    const report = (from: string, round: number): boolean => {
      tally.add(from, { ...NO_BALLOT, round });
      return tally.isQuorum;
    };
    expect([5, 6].map((round) => report("a", round))).toEqual([false, false]);
    expect([5, 5, 4, 7].map((round) => report("b", round))).toEqual([false, false, false, true]);
  });

  it("a unanimous quorum needs all old and new members", () => {
    const quorums = unanimousQuorumsOf(
      config([{ node: "a", storageId: 0, joined: 0 }], [{ node: "b", storageId: 1, joined: 0 }]),
    );
    expect([1, 2, 3].map((set) => quorums.isPhase2Quorum(set))).toEqual([false, false, true]);
  });

  /** Whether every phase-1 quorum of `later` intersects every phase-2 quorum of `step`. */
  function intersect(step: RegisterConfig, later: RegisterConfig): boolean {
    const writers = quorumsOf(step);
    const readers = quorumsOf(later);
    const writerNodes = nodesOf(step);
    const readerNodes = nodesOf(later);
    const asReaders = (set: number): number =>
      writerNodes.reduce((sum, node, at) => {
        const other = readerNodes.indexOf(node);
        return set & (1 << at) && other !== -1 ? sum | (1 << other) : sum;
      }, 0);
    const everybody = 2 ** readerNodes.length - 1;
    for (let set = 0; set < 2 ** writerNodes.length; set++) {
      if (!writers.isPhase2Quorum(set)) continue;
      if (readers.isPhase1Quorum(everybody & ~asReaders(set))) return false;
    }
    return true;
  }
});

describe("versions", () => {
  it("round-trip through their string form", async () => {
    const number = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
    await fc.assert(
      fc.property(number, number, (incarnation, sequence) => {
        const mark = { incarnation, sequence };
        expect(parseVersion(showVersion(mark))).toEqual(mark);
      }),
    );
    expect(() => parseVersion("tea")).toThrow(/version must be/);
  });
});
