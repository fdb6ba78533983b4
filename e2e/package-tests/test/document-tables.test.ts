import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { lexer, walkTokens } from "marked";
import { describe, expect, it } from "vitest";
import { documents } from "@quorate/documents";
import { ROOT } from "@quorate/packaging/workspace";

/** The header row of every table in a document, as the text of its cells. */
function headerRows(path) {
  const rows = [];
  void walkTokens(lexer(readFileSync(path, "utf8")), (token) => {
    if (token.type === "table") rows.push(token.header.map(({ text }) => text));
  });
  return rows;
}

describe("the documents", () => {
  it.each(documents().map((path) => [relative(ROOT, path), path]))(
    "%s: every table column has a heading",
    (_name, path) => {
      expect(headerRows(path).filter((row) => row.includes(""))).toEqual([]);
    },
  );
});
