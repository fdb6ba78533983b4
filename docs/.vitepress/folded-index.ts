import type { MarkdownRenderer } from "vitepress";

const INDEX = /^(docs\/)?reference\/index\.md$/;
/** A package's README, its purpose, and its guides if it has any. */
const PACKAGE_LINE = /^- \[`([\w-]+)`\]\((.+?)\), (.+?)(?:: (\[.+))?$/gm;

/** Shows each package of the reference's index as one line, which opens to a list of its pages. */
export function foldIndex(markdown: MarkdownRenderer): void {
  markdown.core.ruler.before("block", "fold-index", (state) => {
    if (!INDEX.test((state.env as { readonly relativePath?: string }).relativePath ?? "")) return;
    state.src = state.src.replaceAll(
      PACKAGE_LINE,
      (_line, name: string, readme: string, purpose: string, guides?: string) => {
        const pages = [`[Overview](${readme})`, ...(guides?.split(" · ") ?? [])];
        return [
          `<details class="package"><summary><code>${name}</code> ${purpose}</summary>`,
          pages.map((link) => `- ${link}`).join("\n"),
          "</details>\n",
        ].join("\n\n");
      },
    );
  });
}
