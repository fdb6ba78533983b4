import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { foundBugs, withBugCounts } from "../src/bug-counts.ts";
import { documents } from "../src/documents.ts";

it("the published counts of planted bugs are current; `pnpm docs:results` regenerates them", () => {
  const stale = documents().filter((path) => {
    const text = readFileSync(path, "utf8");
    return withBugCounts(text, foundBugs) !== text;
  });
  expect(stale).toEqual([]);
});

it.each([
  [10, "10"],
  [99, "90"],
  [149, "100"],
  [1_051, "1,050"],
])("%i bugs are published as at least %s", (exact, published) => {
  expect(withBugCounts("at least <!-- bugs raft -->2,000, all found", () => exact)).toBe(
    `at least <!-- bugs raft -->${published}, all found`,
  );
});

it.each([
  ["an unknown package", "<!-- bugs rafts -->10", "rafts has only 0"],
  ["a comment without a number", "<!-- bugs raft --> many", "a number directly after it"],
])("%s is an error", (_, document, message) => {
  expect(() => withBugCounts(document, foundBugs)).toThrow(message);
});
