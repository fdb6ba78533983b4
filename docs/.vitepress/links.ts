import { existsSync } from "node:fs";
import { posix, relative } from "node:path";
import type { MarkdownRenderer } from "vitepress";
import { NESTED_PAGES, PREFIX, REPOSITORY_URL } from "./addresses.ts";
import { apiPageOf } from "./api-pages.ts";
import { REPOSITORY } from "./entry-points.ts";

/** An export, or a member of one, as opposed to the name of a file. */
const API_NAME = /^\w+(\.(?!ts$)\w+)?$/;
const PACKAGE_SOURCE = /^packages\/[a-z-]+\/src\/.+\.ts$/;

/**
 * Documents link from file to file, so that they work in the repository. This rewrites each link to
 * the page built from its target. A link to a file without a page points into the repository, or
 * becomes plain text if the URL of the repository is unknown.
 *
 * A name in code style that links to its source file leads to its page in the API reference.
 * Designs are exempt, because they describe the source.
 */
export function linkWithinSite(markdown: MarkdownRenderer): void {
  markdown.core.ruler.after("inline", "link-within-site", ({ env, tokens }) => {
    // `path` is the rewritten path of the page; `realPath` is its source file, if that differs.
    const { path, realPath = path } = env as { readonly path: string; readonly realPath?: string };
    const directory = posix.dirname(relative(REPOSITORY, realPath));
    const isDesign = realPath.endsWith("DESIGN.md");
    for (const { children } of tokens) {
      let withoutTarget = false;
      for (const [index, token] of (children ?? []).entries()) {
        if (token.type === "link_close" && withoutTarget) token.tag = "span";
        if (token.type !== "link_open") continue;
        withoutTarget = false;
        const href = token.attrGet("href") ?? "";
        const [text, next] = children?.slice(index + 1, index + 3) ?? [];
        const isCode = text?.type === "code_inline" && next?.type === "link_close";
        const target = destination(directory, href, isCode && !isDesign ? text.content : "");
        withoutTarget = target === undefined;
        if (target === undefined) Object.assign(token, { tag: "span", attrs: [] });
        else token.attrSet("href", target);
        if (!target?.startsWith("/api/")) continue;
        // API pages are static files, so links to them must bypass the VitePress router.
        token.attrSet("target", "_self");
        // VitePress adds no prefix to a link that has a target.
        token.attrSet("href", PREFIX + target);
      }
    }
  });
}

/** @param code The text of the link, if all of it is in code style. */
function destination(directory: string, href: string, code: string): string | undefined {
  if (/^([a-z]+:|[/#])/.test(href)) return href;
  const [path = "", fragment] = href.split("#");
  const file = posix.join(directory, path);
  if (!existsSync(posix.join(REPOSITORY, file))) throw new Error(`No ${file} to link to`);
  if (API_NAME.test(code) && PACKAGE_SOURCE.test(file)) return apiPageOf(file, code);
  const hash = fragment === undefined ? "" : `#${fragment}`;
  if (file in NESTED_PAGES) return `/${NESTED_PAGES[file]}${hash}`;
  const [, name, page = ""] =
    /^packages\/([a-z-]+)\/(README|DESIGN|CHANGELOG)\.md$/.exec(file) ?? [];
  if (name) return `/${page === "README" ? "packages" : page.toLowerCase()}/${name}${hash}`;
  const [, guide] = /^docs\/(.+)\.md$/.exec(file) ?? [];
  if (guide) return `/${guide.replace(/(^|\/)index$/, "$1")}${hash}`;
  return REPOSITORY_URL && `${REPOSITORY_URL}/blob/main/${file}${hash}`;
}
