import type { DefaultTheme } from "vitepress";
import { anchorOf, isWarningsPage } from "./anchors.ts";
import { SEARCH_TERMS } from "./search-terms.ts";

/** Designs, changelogs, upgrade steps and the index mention every topic, but get no task done. */
const UNSEARCHED = /(DESIGN|CHANGELOG|upgrading[\w-]*|reference\/index)\.md$/;

/** The functions in `miniSearch` reach the browser as text, so they must be self-contained. */
export const SEARCH: DefaultTheme.LocalSearchOptions = {
  _render: (source, page, markdown) =>
    markdown.render(searchedPart(source, page.relativePath), page),
  miniSearch: {
    searchOptions: {
      // One changed letter turns a short word, such as "CDC", into an unrelated one.
      fuzzy: (term) => (term.length > 4 ? 0.2 : false),
      boostDocument: (id, term, stored) => {
        const { title, titles } = stored as { title: string; titles: readonly string[] };
        const isNamed = title.toLowerCase().replace("()", "") === term;
        // Many options start with a word such as "timeout", and must not displace its guides.
        if (id.includes("/options/")) return id.includes("/functions#") && isNamed ? 2 : 0.5;
        // The start of a page comes before a section of another page.
        return titles.length === 0 ? 1.5 : 1;
      },
    },
    options: {
      // A warning code is one word. Elsewhere, an underscore separates words.
      tokenize: (text) => text.match(/quorate_\w+|[^\s\p{P}]+/giu) ?? [],
      processTerm: (term) =>
        /^(an?|are|can|do|does|for|how|i|in|is|my|of|on|the|to|what|why|with)$/i.test(term)
          ? null
          : term.toLowerCase(),
    },
  },
};

/** The part of a page's Markdown that the search covers. Each heading starts one result. */
function searchedPart(source: string, path: string): string {
  if (UNSEARCHED.test(path)) return "";
  if (isWarningsPage(path)) return source.replaceAll(/^\| `(QUORATE_\w+)` +\|/gm, "\n## $1\n\n");
  if (!/^(docs\/)?options\//.test(path)) return withSearchTerms(source, path);
  // An option or a function is found by its name, which keeps the index small.
  return source.replaceAll(/<!-- copy -->[^]*?<!-- end of copy -->|^[^#\n].*/gm, "");
}

function withSearchTerms(source: string, path: string): string {
  const terms = SEARCH_TERMS[path.replaceAll(/^docs\/|\.md$/g, "")];
  if (terms === undefined) return source;
  return source.replace(
    /^# (.+)/m,
    (_heading, title: string) => `# ${title} (${terms.join(", ")}) {#${anchorOf(title)}}`,
  );
}
