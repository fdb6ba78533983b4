import { afterEach, describe, expect, it, vi } from "vitest";
import {
  checkEffects,
  checkLinearizability,
  counterModel,
  formatHistory,
  History,
  keyValueModel,
  mutexModel,
  parseHistory,
  queueModel,
  registerModel,
  setModel,
  violationPage,
} from "../../src/checker/index.ts";
import { at } from "./recorder.ts";

/** Passes a value of the wrong type, as a JavaScript caller can. */
const wrong = (value: unknown): never => value as never;

const errorWith = (code: string, text: string): unknown =>
  expect.objectContaining({ code, message: expect.stringContaining(text) });

const key = "x";
const read = at("ada", 1, 2, { op: "read", key }, null);
const write = at("ada", 1, 2, { op: "write", key, value: 1 });

function check(operations: unknown, model: unknown = registerModel(), options?: unknown): string {
  return checkLinearizability(wrong(operations), wrong(model), wrong(options)).kind;
}

afterEach(() => vi.restoreAllMocks());

describe("checkLinearizability", () => {
  it.each<[string, unknown]>([
    ["must be an object, not null", null],
    ["input must be an object", { client: "ada", op: "read", key, call: 1, return: 2 }],
    ["call must be a number, not undefined", { ...read, call: undefined, return: null }],
    ['call must be a number, not "10"', { ...read, call: "10", return: "9" }],
    ["return must be a number", { ...read, return: undefined }],
    ["output is a promise", { ...write, output: Promise.resolve() }],
    [
      "key or partition must be a string",
      { ...read, input: { op: "read", key: Uint8Array.of(1) } },
    ],
  ])("rejects a malformed operation: %s", (message, operation) => {
    expect(() => check([operation])).toThrow(errorWith("malformed-history", message));
  });

  it.each<[string, unknown, unknown]>([
    ["write", undefined, registerModel()],
    ["write", { a: 1 }, registerModel()],
    ["compareAndSet", [1, 2], registerModel()],
    ["put", Uint8Array.of(1), keyValueModel()],
    ["append", undefined, keyValueModel()],
    ["add", "1", counterModel()],
    ["add", Number.NaN, setModel()],
    ["enqueue", undefined, queueModel()],
    ["release", "1", mutexModel()],
  ])("rejects %s with the value %j", (op, value, model) => {
    const operations = [at("ada", 1, 2, { op, key, value })];
    expect(() => check(operations, model)).toThrow(
      errorWith("malformed-history", `value of ${op}`),
    );
  });

  it("rejects a bigint fencing token instead of reporting a violation", () => {
    const operations = [at("ada", 1, 2, { op: "acquire", key }, 1n)];
    expect(() => check(operations, mutexModel())).toThrow("Number(token)");
  });

  it("rejects an unknown operation that never returned", () => {
    const operations = [at("ada", 1, null, { op: "wirte", key, value: 1 })];
    expect(() => check(operations)).toThrow(errorWith("unknown-operation", '"wirte"'));
  });

  it.each<[string, object]>([
    ["step() returned a promise", { step: async () => undefined }],
    ["stateKey() returned a promise", { stateKey: async () => 1 }],
    ["readOnly() returned a promise", { readOnly: async () => false }],
    ["partition() returned a promise", { partition: async () => key }],
    ["stateKey() returned undefined", { stateKey() {} }],
    ["initial must not be undefined", { initial: undefined }],
  ])("rejects a model whose %s", (message, changes) => {
    const model = { ...registerModel(), ...changes };
    expect(() => check([write], model)).toThrow(errorWith("invalid-model", message));
  });

  it("requires exactly minCompletedOperations completed operations", () => {
    const operations = [write, { ...write, return: null }];
    expect(check(operations, undefined, { minCompletedOperations: 1 })).toBe("linearizable");
    expect(() => check(operations, undefined, { minCompletedOperations: 2 })).toThrow(
      errorWith("history-too-short", "only 1 of 2"),
    );
  });

  it("rejects a completed read without an output, but not such a write", () => {
    expect(() => check([write, read])).not.toThrow();
    expect(() => check([write, { ...read, output: undefined }])).toThrow("record null");
  });
});

describe("the checker's functions", () => {
  it.each<[string, () => unknown]>([
    ["history.operations", () => check(new History())],
    ["parseHistory()", () => check("")],
    ["registerModel()", () => check([], registerModel)],
    ["initial must be", () => registerModel(wrong({ initial: 0 }))],
    ["client must be", () => new History().invoke(wrong(read.input), wrong(undefined))],
    ["input must be", () => new History().invoke("ada", wrong("read"))],
    ["now must be a function", () => new History({}, { now: wrong(5) })],
    ["text must be a string", () => parseHistory(wrong(new Uint8Array()))],
    ["history.operations", () => formatHistory(wrong(new History()))],
    ['unknown option "acknowleged"', () => checkEffects(wrong({ acknowleged: [1], found: [] }))],
    ["found must be", () => checkEffects(wrong({ acknowledged: [] }))],
    ['not "linearizable"', () => violationPage(wrong({ kind: "linearizable" }), registerModel())],
  ])("reject an invalid argument with: %s", (message, call) => {
    expect(call).toThrow(errorWith("invalid-option", message));
  });
});

describe("a recording mistake", () => {
  const misspelled = { ...read, input: { op: "read", kye: key } };

  it.each<[string, string, () => unknown]>([
    [
      "has no output",
      "malformed-history",
      () => check([at("ada", 1, 2, { op: "dequeue", key })], queueModel()),
    ],
    ["has no key", "malformed-history", () => check([write, misspelled])],
    ["NaN", "invalid-option", () => formatHistory([{ ...read, output: Number.NaN }])],
    ["an infinity", "invalid-option", () => formatHistory([{ ...read, output: [Infinity] }])],
  ])("that could change the verdict is an error: %s", (message, code, call) => {
    expect(call).toThrow(errorWith(code, message));
  });

  it("is not suspected in a history without any key", () => {
    expect(() => check([misspelled])).not.toThrow();
  });

  it.each<[string, unknown]>([
    ["read", registerModel()],
    ["get", keyValueModel()],
    ["read", counterModel()],
  ])("such as bytes as the output of %s is an error, not a violation", (op, model) => {
    const operations = [at("ada", 1, 2, { op, key, value: 1 }, Buffer.from("a"))];
    expect(() => check(operations, model)).toThrow(
      errorWith("malformed-history", `output of ${op}`),
    );
  });
});
