import { existsSync } from "node:fs";
import { posix, relative } from "node:path";
import type { MarkdownRenderer } from "vitepress";
import { REPOSITORY } from "./entry-points.ts";

/** Set by GitHub Actions. In other builds, the URL of the repository is unknown. */
const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = process.env;

/**
 * Documents link from file to file, so that they work in the repository. This rewrites each link to
 * the page built from its target. A link to a file without a page points into the repository, or
 * becomes plain text if the URL of the repository is unknown.
 */
export function linkWithinSite(markdown: MarkdownRenderer): void {
  markdown.core.ruler.after("inline", "link-within-site", ({ env, tokens }) => {
    // `path` is the rewritten path of the page; `realPath` is its source file, if that differs.
    const { path, realPath = path } = env as { readonly path: string; readonly realPath?: string };
    const directory = posix.dirname(relative(REPOSITORY, realPath));
    for (const { children } of tokens) {
      let withoutTarget = false;
      for (const token of children ?? []) {
        if (token.type === "link_close" && withoutTarget) token.tag = "span";
        if (token.type !== "link_open") continue;
        withoutTarget = false;
        const href = token.attrGet("href") ?? "";
        if (/^([a-z]+:|[/#])/.test(href)) continue;
        const target = destination(directory, href);
        withoutTarget = target === undefined;
        if (target === undefined) Object.assign(token, { tag: "span", attrs: [] });
        else token.attrSet("href", target);
      }
    }
  });
}

function destination(directory: string, href: string): string | undefined {
  const [path = "", fragment] = href.split("#");
  const file = posix.join(directory, path);
  if (!existsSync(posix.join(REPOSITORY, file))) throw new Error(`No ${file} to link to`);
  const hash = fragment === undefined ? "" : `#${fragment}`;
  const [, name, page] = /^packages\/([a-z-]+)\/(README|DESIGN)\.md$/.exec(file) ?? [];
  if (name) return `/${page === "README" ? "packages" : "design"}/${name}${hash}`;
  const [, guide] = /^docs\/(.+)\.md$/.exec(file) ?? [];
  if (guide) return `/${guide.replace(/(^|\/)index$/, "$1")}${hash}`;
  return server && repository ? `${server}/${repository}/blob/main/${file}${hash}` : undefined;
}
