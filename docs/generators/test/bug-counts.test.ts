import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { publicPackages } from "@quorate/packaging/workspace";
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

it("a count is that of the package that its section or README describes, and otherwise of all", () => {
  const packages = publicPackages();
  const counts = documents().flatMap((path) =>
    readFileSync(path, "utf8")
      .split(/^## /m)
      .flatMap((section) => {
        const heading = section.split("\n", 1)[0].toLowerCase().replaceAll(" ", "-");
        const subject =
          packages.find(({ name }) => name === heading) ??
          packages.find(({ folder }) => folder === dirname(path));
        return [...section.matchAll(/<!-- bugs (\S+) -->/g)].map(([, counted]) => {
          return { path, heading, counted, described: subject?.name ?? "all" };
        });
      }),
  );
  expect(counts).not.toEqual([]);
  expect(counts.filter(({ counted, described }) => counted !== described)).toEqual([]);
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
