import { expect, it } from "vitest";
import { TestSummary } from "../src/test-summary.ts";

function summarize(isSuccess, ...lines) {
  const printed = [];
  const summary = new TestSummary((line) => printed.push(line.replaceAll(/ +/g, " ")));
  for (const line of lines) summary.add(line);
  summary.finish(isSuccess);
  return printed.join("\n");
}

const PASSING = [
  "@quorate/wal:build: cache miss, executing 1b97",
  "@quorate/wal:test: cache hit, replaying logs 3042",
  "@quorate/wal:test:  Test Files  3 passed (3)",
  "@quorate/wal:test: \u001B[2m      Tests \u001B[22m 8 passed | 1 skipped (9)",
];

it("a passing run prints one line per package, and the totals", () => {
  const output = summarize(true, ...PASSING, "@quorate/kv:test:       Tests  2 passed (2)");
  expect(output.split("\n")).toEqual([
    "@quorate/wal 8 passed, 1 skipped (cached)",
    "@quorate/kv 2 passed",
    "10 passed, 0 failed, 1 skipped",
  ]);
});

it("a failing run prints the output of the failed tasks only", () => {
  const output = summarize(
    false,
    "@quorate/kv:test: expected 1 to be 2",
    ...PASSING,
    "@quorate/kv:test:       Tests  2 failed | 1 passed (3)",
    "Failed:    @quorate/kv#test",
  );
  expect(output).toContain("== @quorate/kv#test failed\nexpected 1 to be 2");
  expect(output).not.toContain("Test Files");
  expect(output).toMatch(/\n9 passed, 2 failed, 1 skipped$/);
});

it.each([
  ["a build", ["@quorate/kv:build: the cause", "Failed:    @quorate/a#test, @quorate/kv#build"]],
  ["turbo", ["the cause"]],
])("a failure of %s is shown and counted", (_, lines) => {
  expect(summarize(false, ...lines)).toMatch(/the cause\n.*0 passed, 1 failed, 0 skipped$/s);
});
