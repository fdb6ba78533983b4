import * as fc from "fast-check";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { checkLinearizability, type Model, type Operation } from "../../src/checker/index.ts";
import { isLinearizableByBruteForce, linearizableHistory, corrupted } from "./random-history.ts";
import { CASES } from "./references.ts";

const SMALL = 7;
const LARGE = 60;

beforeEach(() => {
  // The generated histories include reads without an output, which cause a warning.
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  return () => warn.mockRestore();
});

describe.each(CASES)("linearizability of a $name", ({ model, reference, input, output }) => {
  it("accepts every history that is linearizable by construction", async () => {
    await fc.assert(
      fc.property(linearizableHistory(reference, input, LARGE), (history) => {
        expect(checkLinearizability(history, model)).toMatchObject({ kind: "linearizable" });
      }),
    );
  });

  it("returns an order that respects real time and that the model accepts", async () => {
    await fc.assert(
      fc.property(linearizableHistory(reference, input, LARGE), (history) => {
        const result = checkLinearizability(history, model);
        if (result.kind !== "linearizable") return expect.unreachable();
        const order = [...result.order.values()].flat();
        expect(new Set(order).size).toBe(order.length);
        for (const each of history) if (each.return !== null) expect(order).toContain(each);
        expectOrder(order, model);
      }),
    );
  });

  it("agrees with a brute-force search on corrupted histories", async () => {
    let violations = 0;
    const histories = corrupted(linearizableHistory(reference, input, SMALL), output);
    await fc.assert(
      fc.property(histories, (history) => {
        const expected = isLinearizableByBruteForce(history, model);
        if (!expected) violations++;
        const { kind } = checkLinearizability(history, model);
        expect(kind).toBe(expected ? "linearizable" : "violation");
      }),
      { numRuns: 500 },
    );
    expect(violations).toBeGreaterThan(20);
  });

  it("minimizes a violation to a sub-history that still fails and has no unneeded read", async () => {
    const histories = corrupted(linearizableHistory(reference, input, SMALL), output);
    await fc.assert(
      fc.property(histories, (history) => {
        const result = checkLinearizability(history, model);
        if (result.kind !== "violation") return;
        const { subHistory, longestOrder, unplaced } = result;
        expect(isLinearizableByBruteForce(subHistory, model)).toBe(false);
        expect(subHistory).toContain(unplaced);
        expect(longestOrder).not.toContain(unplaced);
        expectOrder(longestOrder, model);
        for (const [at, { input: request, output: response }] of subHistory.entries()) {
          if (!model.readOnly?.(request, response)) continue;
          expect(isLinearizableByBruteForce(subHistory.toSpliced(at, 1), model)).toBe(true);
        }
      }),
      { numRuns: 500 },
    );
  });
});

describe("linearizability after many operations", () => {
  const register = CASES.filter(({ name }) => name === "register");

  it.each(register)(
    "gives the same verdict when the history crosses a word of the bit set",
    async (object) => {
      const { model, reference, input, output } = object;
      const histories = corrupted(linearizableHistory(reference, input, SMALL), output);
      await fc.assert(
        fc.property(histories, fc.integer({ min: 24, max: 34 }), (history, before) => {
          const reads = Array.from({ length: before }, (_, at): Operation<never, never> => {
            const read = { op: "read", key: "x" } as never;
            return {
              client: "before",
              input: read,
              output: 0 as never,
              call: at - 1_000,
              return: at - 1_000,
            };
          });
          const expected = isLinearizableByBruteForce(history, model);
          const { kind } = checkLinearizability([...reads, ...history], model);
          expect(kind).toBe(expected ? "linearizable" : "violation");
        }),
        { numRuns: 2_000 },
      );
    },
  );
});

const WITH_VALUES = CASES.filter(({ model }) => "values" in model);

describe.each(WITH_VALUES)("values of a $name", ({ model, reference, input }) => {
  it("a history stays linearizable when operations connected by values are removed", async () => {
    const histories = linearizableHistory(reference, input, 10);
    await fc.assert(
      fc.property(histories, fc.nat(9), (history, at) => {
        const values = history.map((each) => model.values?.(each.input, each.output) ?? "all");
        const chosen = values[at];
        fc.pre(!values.includes("all") && chosen !== undefined && chosen.length > 0);
        const kept = withoutConnected(history, values as unknown as unknown[][], chosen as never);
        expect(checkLinearizability(kept, model).kind).toBe("linearizable");
      }),
      { numRuns: 100 },
    );
  });
});

/** Removes every operation connected to one of the `chosen` values through shared values. */
function withoutConnected<O>(
  history: readonly O[],
  values: readonly (readonly unknown[])[],
  chosen: readonly unknown[],
): O[] {
  const connected = new Set(chosen);
  for (let size = 0; size !== connected.size;) {
    size = connected.size;
    const touched = values.filter((some) => some.some((each) => connected.has(each)));
    for (const value of touched.flat()) connected.add(value);
  }
  return history.filter((_, at) => !values[at]?.some((each) => connected.has(each)));
}

function expectOrder(order: readonly Operation[], model: Model<never, never, never>): void {
  let state: unknown = model.initial;
  let latestCall = -Infinity;
  for (const each of order) {
    expect(each.return ?? Infinity).toBeGreaterThanOrEqual(latestCall);
    latestCall = Math.max(latestCall, each.call);
    state = model.step(state as never, each.input as never, each.output as never);
    expect(state).toBeDefined();
  }
}
