/** Writes `llms.txt`, the index of the site for language models that llmstxt.org specifies. */
import { cpSync, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";
import type { SiteConfig } from "vitepress";
import { REPOSITORY } from "./entry-points.ts";

/** The documents are copied here in the layout of the repository, which keeps their links valid. */
const SOURCES = "source";

/** A page belongs to the first section that matches its path. */
const SECTIONS: readonly (readonly [title: string, paths: RegExp])[] = [
  ["Packages", /README\.md$/],
  ["How it works", /^docs\/how-it-works\//],
  ["Guides", /^docs\/(?!options\/|upgrading)/],
  ["All options", /^docs\/options\//],
  // The format reserves this title for pages that a reader may skip.
  ["Optional", /./],
];

export function writeLlmsTxt({ site, pages, outDir }: SiteConfig): void {
  const entries = pages.toSorted().flatMap((page) => {
    const line = lineOf(page, `${site.base}${SOURCES}/${page}`);
    return line ? [{ line, section: SECTIONS.find(([, paths]) => paths.test(page)) }] : [];
  });
  const sections = SECTIONS.flatMap((section) => {
    const lines = entries.filter((entry) => entry.section === section).map(({ line }) => line);
    return lines.length === 0 ? [] : [`## ${section[0]}`, lines.join("\n")];
  });
  const parts = [
    `# ${site.title}`,
    `> ${site.description}`,
    `Start with [Getting started](${site.base}${SOURCES}/docs/getting-started.md). Each link below leads to a page's Markdown. In a page, the name of a type links to the source file with its doc comments.`,
    ...sections,
  ];
  writeFileSync(join(outDir, "llms.txt"), `${parts.join("\n\n")}\n`);
  for (const file of withLinkedFiles(pages)) {
    cpSync(join(REPOSITORY, file), join(outDir, SOURCES, file));
  }
}

/** A link with the page's title and first sentence. The front page has no title, and is left out. */
function lineOf(page: string, url: string): string | undefined {
  const prose = readFileSync(join(REPOSITORY, page), "utf8").replaceAll(/^```[^]*?^```/gm, "");
  const [, title, introduction = ""] = /^# (.+)\n\n([\w`[].+)?/m.exec(prose) ?? [];
  if (title === undefined) return undefined;
  const [sentence] = introduction.replaceAll(/\[(.+?)\]\(.+?\)/g, "$1").split(/(?<=\.) (?=[A-Z`])/);
  return `- [${title}](${url})${sentence ? `: ${sentence}` : ""}`;
}

/** The given documents and every file that can be reached from them by relative links. */
function withLinkedFiles(documents: readonly string[]): ReadonlySet<string> {
  const files = new Set(documents);
  // Iteration of a Set includes the elements that are added during it.
  for (const file of files) {
    if (!file.endsWith(".md")) continue;
    const text = readFileSync(join(REPOSITORY, file), "utf8");
    for (const [, href = ""] of text.matchAll(/(?:\]\(|src(?:set)?=")([^)"#:]+)[)"#]/g)) {
      const target = posix.join(posix.dirname(file), href);
      const path = join(REPOSITORY, target);
      if (!target.startsWith("../") && existsSync(path) && statSync(path).isFile())
        files.add(target);
    }
  }
  return files;
}
