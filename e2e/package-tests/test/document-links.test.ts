import { existsSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { lexer, walkTokens } from "marked";
import { describe, expect, it } from "vitest";
import { documents } from "@quorate/documents";
import { ROOT } from "@quorate/packaging/workspace";

/** As GitHub and the site name a heading's anchor. */
function anchorOf(heading) {
  const words = heading.toLowerCase().replaceAll(/[^\p{L}\p{N}\s_-]/gu, "");
  return words.trim().replaceAll(/\s/g, "-");
}

function linksAndAnchors(path) {
  const found = { links: [], anchors: new Set() };
  void walkTokens(lexer(readFileSync(path, "utf8")), (token) => {
    if (token.type === "link" || token.type === "image") found.links.push(token.href);
    if (token.type === "heading") found.anchors.add(anchorOf(token.text));
  });
  return found;
}

describe("the documents", () => {
  it.each(documents().map((path) => [relative(ROOT, path), path]))(
    "%s: each link leads to a file, and to a heading in it",
    (_name, path) => {
      const broken = linksAndAnchors(path).links.filter((href) => {
        if (/^[a-z]+:/.test(href)) return false;
        const [file, anchor] = href.split("#");
        const target = file === "" ? path : join(dirname(path), file);
        if (!existsSync(target)) return true;
        return anchor !== undefined && !linksAndAnchors(target).anchors.has(anchor);
      });
      expect(broken).toEqual([]);
    },
  );
});
