import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { OperatorLayer } from "../../src/core/state/layer.ts";
import { type Call, TwoStates } from "./two-states.ts";

const key = fc.constantFrom("a", "b", "c", "d", "e", "f", "g", "h");
const name = fc.constantFrom("one", "two");
const value = fc.oneof(
  { weight: 3, arbitrary: fc.nat(9) },
  { weight: 2, arbitrary: fc.constant(undefined) },
  fc.uint8Array({ maxLength: 4 }).map((bytes) => [...bytes]),
);
const call: fc.Arbitrary<Call> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ kind: fc.constant("put" as const), key, name, value }) },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant("timer" as const), key, atMs: fc.nat(20) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("fire" as const), atMs: fc.nat(20) }) },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant("barrier" as const),
      pieceRows: fc.constantFrom(2, 4),
    }),
  },
  { weight: 3, arbitrary: fc.constant({ kind: "piece" as const }) },
  { weight: 2, arbitrary: fc.constant({ kind: "kept" as const }) },
);
/** One run, from its start to a crash. */
const incarnation = fc.record({
  calls: fc.array(call, { maxLength: 60, size: "max" }),
  /** Number of most recent layers that are missing or corrupt in the store. */
  lost: fc.nat(2),
  names: fc.constantFrom(["one", "two"], ["one", "two"], ["two", "three", "one"]),
});

describe("state on disk under random operations and crashes", () => {
  it("matches state in memory and its own layers across restarts", async () => {
    let warm = 0;
    let cold = 0;
    await fc.assert(
      fc.property(fc.array(incarnation, { minLength: 1, maxLength: 4 }), async (incarnations) => {
        const directory = await mkdtemp(join(tmpdir(), "quorate-incarnations-"));
        try {
          let layers: readonly OperatorLayer[] = [];
          for (const { calls, lost, names } of incarnations) {
            const one = new TwoStates(layers, names, directory);
            if (layers.length > 0 && one.groupsRead === 0) warm++;
            if (one.groupsRead > 0) cold++;
            for (const made of calls) one.do(made);
            one.compare();
            layers = await one.crash(lost);
          }
        } finally {
          await rm(directory, { recursive: true });
        }
      }),
      { numRuns: 60 },
    );
    expect(warm).toBeGreaterThan(0);
    expect(cold).toBeGreaterThan(0);
  });
});
