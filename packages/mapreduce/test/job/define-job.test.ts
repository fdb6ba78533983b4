import { describe, expect, it } from "vitest";
import {
  defineJob,
  defineMapJob,
  json,
  textFiles,
  textLines,
  uint,
  utf8,
} from "../../src/index.ts";

const WORDS = {
  name: "words",
  input: textLines("text"),
  key: utf8,
  value: uint,
  map: () => {},
  reduce: () => {},
  output: textFiles(),
};

/** Typed loosely, because JavaScript callers get no compiler warning. */
const asyncFunction: () => unknown = async () => {};

describe("defineJob", () => {
  it.each([
    [{ sortBy: {} }, 'unknown option "sortBy"'],
    [{ partitioner: () => 0 }, 'unknown option "partitioner"'],
    [{ reduce: undefined }, "use defineMapJob"],
    [{ reduce: function* () {} }, "neither async nor a generator"],
    [{ key: json() }, "key must be an ordered codec"],
    [{ input: "text" }, "input must be an input such as"],
    [{ input: [{ input: WORDS.input }], map: undefined }, "input[0].map must be"],
    [{ output: "counts" }, "output must be an output such as"],
  ])("rejects %o", (change, message) => {
    expect(() => defineJob({ ...WORDS, ...change } as never)).toThrow(message);
  });

  it("rejects async functions, which would resume on another record", () => {
    const rejected = expect.objectContaining({
      code: "invalid-job",
      message: expect.stringContaining("neither async"),
    });
    expect(() => defineJob({ ...WORDS, map: asyncFunction })).toThrow(rejected);
    expect(() => defineJob({ ...WORDS, reduce: asyncFunction })).toThrow(rejected);
    const { name, input, output } = WORDS;
    expect(() => defineMapJob({ name, input, output, map: asyncFunction })).toThrow(rejected);
  });
});
