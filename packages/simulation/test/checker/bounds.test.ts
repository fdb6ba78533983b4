import { describe, expect, it } from "vitest";
import {
  checkLinearizability,
  counterModel,
  type CounterInput,
  type Invocation,
  type Model,
  type Operation,
  registerModel,
  type RegisterInput,
  type Scalar,
} from "../../src/checker/index.ts";
import { ConfigurationMemo } from "../../src/checker/configuration-memo.ts";
import { at } from "./recorder.ts";

/** Concurrent adds of distinct powers of two and an impossible read, so nothing can be pruned. */
function explosive(adds: number, returned: number | null): Operation<CounterInput, number>[] {
  const all = Array.from({ length: adds }, (_, power) => {
    const input: CounterInput = { op: "add", key: "x", value: 2 ** power };
    return at<CounterInput, number>(`client ${power}`, 0, returned, input);
  });
  return [...all, at("reader", 1, 50, { op: "read", key: "x" }, 0.5)];
}

describe("the limits of a check", () => {
  it("returns undecided when maxMemoryBytes is reached", () => {
    const result = checkLinearizability(explosive(30, 100), counterModel(), {
      maxMemoryBytes: 1_000_000,
    });
    expect(result).toEqual({ kind: "undecided", reason: "maxMemoryBytes", partition: "x" });
  });

  it("returns undecided when maxSteps is reached", () => {
    const result = checkLinearizability(explosive(30, null), counterModel(), { maxSteps: 10_000 });
    expect(result).toEqual({ kind: "undecided", reason: "maxSteps", partition: "x" });
  });

  it("finds a violation in another partition after one is undecided", () => {
    const bad = at<CounterInput, number>("ada", 0, 10, { op: "read", key: "y" }, 7);
    const result = checkLinearizability([...explosive(30, 100), bad], counterModel(), {
      maxMemoryBytes: 1_000_000,
    });
    expect(result).toMatchObject({ kind: "violation", partition: "y" });
  });

  it("gives each partition the full memory limit", () => {
    const add: CounterInput = { op: "add", key: "y", value: 1 };
    const later = Array.from({ length: 1_000 }, (_, index) =>
      at("ada", index, index, add, index + 1),
    );
    later.push(at("ada", 1_000, 1_000, add, 0));
    const result = checkLinearizability([...explosive(30, 100), ...later], counterModel(), {
      maxMemoryBytes: 1_000_000,
    });
    expect(result).toMatchObject({ kind: "violation", partition: "y" });
  });

  it("returns undecided or the violation for every value of maxSteps", () => {
    const history = explosive(4, 100);
    const kinds = new Set<string>();
    for (let maxSteps = 1; maxSteps <= 200; maxSteps++) {
      kinds.add(checkLinearizability(history, counterModel(), { maxSteps }).kind);
    }
    expect(kinds).toEqual(new Set(["undecided", "violation"]));
  });

  it("limits the work of minimizing a violation in a long history", () => {
    const length = 20_000;
    const history = Array.from({ length }, (_, step): Operation<RegisterInput, Scalar> => {
      const value = { expected: step, update: step + 1 };
      return at("ada", 3 * step, 3 * step + 1, { op: "compareAndSet", key: "x", value }, true);
    });
    history.push(at("bob", 3 * length, 3 * length, { op: "read", key: "x" }, 1));
    expect(checkLinearizability(history, registerModel(0)).kind).toBe("violation");
  });

  it("distinguishes open operations by fields that a custom model adds", () => {
    const model: Model<number, Invocation & { readonly amount?: number | bigint }, number> = {
      name: "account",
      initial: 0,
      step(state, { amount }, output) {
        if (amount !== undefined) return state + Number(amount);
        return output === undefined || output === state ? state : undefined;
      },
      stateKey: (state) => state,
    };
    for (const amounts of [
      [1, 2],
      [1n, 2n],
    ]) {
      const deposits = amounts.map((amount, call) =>
        at<Invocation, number>("ada", call, null, { op: "add", key: "x", amount } as Invocation),
      );
      const read = at("bob", 5, 6, { op: "read", key: "x" }, 2);
      expect(checkLinearizability([...deposits, read], model).kind).toBe("linearizable");
    }
  });

  it("checks equal open operations without exponential search", () => {
    const add: CounterInput = { op: "add", key: "x", value: 1 };
    const open = Array.from({ length: 500 }, (_, call) =>
      at<CounterInput, number>("a", call, null, add),
    );
    const read = at<CounterInput, number>("b", 1_000, 1_001, { op: "read", key: "x" }, 500.5);
    const result = checkLinearizability([...open, read], counterModel(), { maxSteps: 10_000 });
    expect(result.kind).toBe("violation");
  });

  it("checks concurrent reads without exponential search", () => {
    const read: RegisterInput = { op: "read", key: "x" };
    const seen = Array.from({ length: 200 }, (_, each) => {
      return at<RegisterInput, Scalar>(`reader ${each}`, 0, 100, read, each % 2);
    });
    const write = at<RegisterInput, Scalar>("writer", 0, 100, { op: "write", key: "x", value: 1 });
    const check = (...more: Operation<RegisterInput, Scalar>[]): string =>
      checkLinearizability([...seen, write, ...more], registerModel(0), { maxSteps: 2_000 }).kind;
    expect(check()).toBe("linearizable");
    expect(check(at("reader", 200, 300, read, 0))).toBe("violation");
  });

  it("checks open operations that have no effect without exponential search", () => {
    const key = "x";
    const unmatched = Array.from({ length: 40 }, (_, each) => {
      const value = { expected: 1_000 + each, update: 1 };
      return at<RegisterInput, Scalar>("a", each, null, { op: "compareAndSet", key, value });
    });
    const read = at<RegisterInput, Scalar>("b", 100, 101, { op: "read", key }, 1);
    const result = checkLinearizability([...unmatched, read], registerModel(0), {
      maxSteps: 2_000,
    });
    expect(result.kind).toBe("violation");
  });

  it("rejects invalid options, invalid times and unknown operations", () => {
    const check = (operation: Operation, options = {}): unknown =>
      checkLinearizability(
        [operation as Operation<RegisterInput, Scalar>],
        registerModel(),
        options,
      );
    const read = at("ada", 1, 2, { op: "read", key: "x" });
    expect(() => check(read, { maxMemoryBytes: 1 })).toThrow("maxMemoryBytes");
    expect(() => check(read, { maxSteps: 0 })).toThrow("maxSteps");
    expect(() => check({ ...read, call: 3 })).toThrow("return (2) is before call (3)");
    expect(() => check({ ...read, call: Number.NaN })).toThrow("call must be a number, not NaN");
    expect(() => check(at("ada", 1, 2, { op: "pop", key: "x" }))).toThrow(
      expect.objectContaining({ code: "unknown-operation" }),
    );
  });

  it("rejects a model that declares a write read-only", () => {
    const model: Model<number, Invocation, number> = {
      name: "wrong",
      initial: 0,
      step: (state) => state + 1,
      stateKey: (state) => state,
      readOnly: () => true,
    };
    expect(() =>
      checkLinearizability([at("ada", 1, 2, { op: "read", key: "x" }, 0)], model),
    ).toThrow(expect.objectContaining({ code: "invalid-model" }));
  });

  it("shares one state among the operations of a partition", () => {
    const model = { ...registerModel(), partition: () => "" };
    const history: Operation<RegisterInput, Scalar>[] = [
      at("ada", 0, 10, { op: "write", key: "x", value: 1 }),
      at("bob", 20, 30, { op: "read", key: "y" }, 1),
    ];
    expect(checkLinearizability(history, model).kind).toBe("linearizable");
    expect(checkLinearizability(history, registerModel())).toMatchObject({ partition: "y" });
  });

  it("accepts an empty history and one with only open operations by default", () => {
    expect(checkLinearizability([], registerModel()).kind).toBe("linearizable");
    const open = at<RegisterInput, Scalar>("a", 0, null, { op: "write", key: "x", value: 1 });
    expect(checkLinearizability([open], registerModel())).toEqual({
      kind: "linearizable",
      order: new Map([["x", []]]),
    });
  });
});

describe("ConfigurationMemo", () => {
  it("distinguishes configurations by state, words and word offset", () => {
    const memo = new ConfigurationMemo(1_000_000);
    const words = Int32Array.of(5, 0, 5);
    const none = new Int32Array(0);
    expect(memo.add(1, words, 0, 0, none)).toBe(true);
    expect(memo.add(1, words, 0, 0, none)).toBe(false);
    expect(memo.add(2, words, 0, 0, none)).toBe(true);
    expect(memo.add(1, words, 2, 2, none)).toBe(true);
    expect(memo.add(1, words, 0, 0, Int32Array.of(0))).toBe(true);
    memo.clear();
    expect(memo.add(1, words, 0, 0, none)).toBe(true);
  });

  it("agrees with a set of strings as it grows", () => {
    const memo = new ConfigurationMemo(100_000_000);
    const known = new Set<string>();
    const open = new Int32Array(1);
    for (let each = 0; each < 20_000; each++) {
      const words = Int32Array.of(each % 97, each % 101, (each * 7) % 5);
      const key = `${each % 3} ${words.join(" ")}`;
      if (memo.add(each % 3, words, 0, 2, open) === known.has(key)) expect.unreachable(key);
      known.add(key);
    }
    expect(known.size).toBeGreaterThan(10_000);
    expect(memo.full).toBe(false);
  });
});
