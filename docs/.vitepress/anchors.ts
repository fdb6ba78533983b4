import type { MarkdownRenderer } from "vitepress";

/** Names a heading's anchor as GitHub does, so that one link works there and on the site. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
    .trim()
    .replaceAll(/\s/g, "-");
}

/** Gives each row of the table of warning codes an anchor, which is named after its code. */
export function anchorWarningRows(markdown: MarkdownRenderer): void {
  markdown.core.ruler.after("inline", "warning-rows", ({ env, tokens }) => {
    if (!isWarningsPage((env as { readonly relativePath?: string }).relativePath ?? "")) return;
    for (const [index, token] of tokens.entries()) {
      if (token.type !== "tr_open") continue;
      const [, code] = /^`(QUORATE_\w+)`$/.exec(tokens[index + 2]?.content ?? "") ?? [];
      if (code) token.attrSet("id", anchorOf(code));
    }
  });
}

/** @param path The page's path before or after `rewrites`. */
export function isWarningsPage(path: string): boolean {
  return /^(docs\/)?warnings\.md$/.test(path);
}
