import { runInNewContext } from "node:vm";
import { afterEach, expect, it, vi } from "vitest";
import { emitFailure, emitNodeFailure, emitWarning } from "../src/emit-warning.ts";
import { type Logger, setLogger } from "../src/index.ts";

afterEach(() => {
  setLogger(undefined);
  vi.restoreAllMocks();
});

const processWarnings = () => vi.spyOn(process, "emitWarning").mockImplementation(() => {});

it("without a logger, both levels are process warnings with only a type and a code", () => {
  const warned = processWarnings();
  emitWarning("QUORATE_A", "first", { lock: "x" });
  emitFailure("QUORATE_B", "second", { err: new Error("cause") });
  expect(warned.mock.calls).toEqual([
    ["first", { type: "QuorateWarning", code: "QUORATE_A" }],
    ["second", { type: "QuorateWarning", code: "QUORATE_B" }],
  ]);
});

it("a logger gets the level, the code and the fields, and nothing is printed twice", () => {
  const warned = processWarnings();
  const logger = { warn: vi.fn<Logger["warn"]>(), error: vi.fn<Logger["warn"]>() };
  const err = new Error("cause");
  setLogger(logger);
  emitWarning("QUORATE_A", "first", { lock: "x" });
  emitFailure("QUORATE_B", "second", { err });
  expect(logger.warn.mock.calls).toEqual([[{ code: "QUORATE_A", lock: "x" }, "first"]]);
  expect(logger.error.mock.calls).toEqual([[{ code: "QUORATE_B", err }, "second"]]);
  expect(logger.warn.mock.contexts).toEqual([logger]);
  expect(warned).not.toHaveBeenCalled();
});

it("users' text in a warning starts no line and controls no terminal, with or without a logger", () => {
  const warned = processWarnings();
  const logger = { warn: vi.fn<Logger["warn"]>(), error: vi.fn<Logger["warn"]>() };
  emitWarning("QUORATE_A", "lobby\nFORGED\u001b[2J");
  setLogger(logger);
  emitWarning("QUORATE_A", "lobby\nFORGED\u001b[2J");
  const escaped = String.raw`lobby\u000aFORGED\u001b[2J`;
  expect([warned.mock.calls[0][0], logger.warn.mock.calls[0][1]]).toEqual([escaped, escaped]);
});

it.each([
  [undefined, 1],
  [7, 7],
])("a node's failure turns the exit code %s into %s", (before, after) => {
  processWarnings();
  process.exitCode = before;
  emitNodeFailure("the disk is full", {});
  const { exitCode } = process;
  process.exitCode = undefined;
  expect(exitCode).toBe(after);
});

it("a logger that throws loses no warning, and does not disturb the caller", () => {
  const warned = processWarnings();
  const broken = () => {
    throw new Error("the stream is closed");
  };
  setLogger({ warn: broken, error: broken });
  emitWarning("QUORATE_A", "first");
  expect(warned).toHaveBeenCalledOnce();
});

it.each([
  ["this", Promise],
  ["another", runInNewContext("Promise")],
])(
  "a logger that rejects in %s realm loses no warning, and does not end the process",
  async (_, OwnPromise) => {
    const warned = new Promise((resolve) => processWarnings().mockImplementation(resolve));
    const broken = () => OwnPromise.reject(new Error("the log service is down"));
    setLogger({ warn: broken, error: broken });
    emitWarning("QUORATE_A", "first");
    expect(await warned).toBe("first");
  },
);

it("a warning that the logger causes does not return to it", () => {
  const warned = processWarnings();
  const forward = vi.fn<Logger["warn"]>((_, message) => emitWarning("QUORATE_B", message));
  setLogger({ warn: forward, error: forward });
  emitWarning("QUORATE_A", "first");
  expect(forward).toHaveBeenCalledOnce();
  expect(warned).toHaveBeenCalledOnce();
});

it("a second copy of the package uses the same logger", async () => {
  const logger = { warn: vi.fn<Logger["warn"]>(), error: vi.fn<Logger["warn"]>() };
  setLogger(logger);
  const copy = await import("../src/emit-warning.ts?copy");
  expect(copy.emitWarning).not.toBe(emitWarning);
  copy.emitWarning("QUORATE_A", "first");
  expect(logger.warn).toHaveBeenCalledOnce();
});

it("rejects a logger without both methods", () => {
  expect(() => setLogger(console.log)).toThrow("a logger with warn and error methods");
});
