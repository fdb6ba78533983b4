import { relative } from "node:path";
import { describe, expect, it } from "vitest";
import { documents } from "@quorate/documents";
import { ROOT } from "@quorate/packaging/workspace";
import { brokenLinks, brokenLinksOfPackage } from "../src/broken-links.ts";

describe("the documents", () => {
  it.each(documents().map((path) => [relative(ROOT, path), path]))(
    "%s: each link leads to a file, and to a heading in it",
    (_name, path) => expect(brokenLinks(path, ROOT)).toEqual([]),
  );

  it("count as broken in a package if a link leaves it", () => {
    expect(brokenLinksOfPackage(`${ROOT}/docs/how-it-works`)).toContain(
      "raft.md: ../images/playground.png",
    );
  });
});
