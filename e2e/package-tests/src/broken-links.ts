import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { lexer, walkTokens } from "marked";

/** The relative links of a page that lead to no file below `root`, or to no heading in that file. */
export function brokenLinks(page: string, root: string): readonly string[] {
  return linksAndAnchors(page).links.filter((href) => {
    if (/^[a-z]+:/.test(href)) return false;
    const [file = "", anchor] = href.split("#");
    const target = file === "" ? page : join(dirname(page), file);
    if (relative(root, target).startsWith("..") || !existsSync(target)) return true;
    return anchor !== undefined && !linksAndAnchors(target).anchors.has(anchor);
  });
}

/** The broken links of all pages of an installed package, as `PAGE: LINK`. */
export function brokenLinksOfPackage(root: string): readonly string[] {
  return readdirSync(root, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".md") && !file.startsWith("node_modules"))
    .flatMap((page) => brokenLinks(join(root, page), root).map((href) => `${page}: ${href}`));
}

interface Page {
  readonly links: string[];
  readonly anchors: Set<string>;
}

const pagesByText = new Map<string, Page>();

function linksAndAnchors(path: string): Page {
  const text = readFileSync(path, "utf8");
  const known = pagesByText.get(text);
  if (known) return known;
  const page: Page = { links: [], anchors: new Set() };
  void walkTokens(lexer(text), (token) => {
    if (token.type === "link" || token.type === "image") page.links.push(token.href);
    if (token.type === "heading") page.anchors.add(anchorOf(token.text));
  });
  pagesByText.set(text, page);
  return page;
}

/** As GitHub and the site name a heading's anchor. */
function anchorOf(heading: string): string {
  const words = heading.toLowerCase().replaceAll(/[^\p{L}\p{N}\s_-]/gu, "");
  return words.trim().replaceAll(/\s/g, "-");
}
