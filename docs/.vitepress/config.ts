import { embedPlaygrounds } from "@quorate/playground/embed";
import { PLAYGROUND_BUNDLES } from "@quorate/playground/vite-plugin";
import { defineConfig } from "vitepress";
import { NESTED_PAGES, PREFIX, REPOSITORY_URL } from "./addresses.ts";
import { PUBLIC_DIRECTORY, VERSION } from "./entry-points.ts";
import { linkWithinSite } from "./links.ts";
import { writeLlmsTxt } from "./llms-txt.ts";
import { CHANGELOGS, pagerOf, SIDEBAR, STATIC_PAGE } from "./sidebar.ts";
import { responsiveTables, TABLE_STYLES } from "./tables.ts";

const UNSEARCHED = /^(design|changelog)\/|(DESIGN|CHANGELOG)\.md$|upgrading[\w-]*\.md$/;

/** Three nodes, two of them lit: a quorum. */
const ICON = `data:image/svg+xml,${encodeURIComponent(
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32" fill="#3451b2"><circle cx="16" cy="8" r="6"/><circle cx="8" cy="23" r="6"/><circle cx="24" cy="23" r="6" opacity=".3"/></svg>`,
)}`;

export default defineConfig({
  title: "Quorate",
  description: "The distributed-systems toolbox of TypeScript",
  head: [
    ["link", { rel: "icon", href: ICON }],
    ["style", {}, TABLE_STYLES],
  ],
  base: `${PREFIX}/`,
  cleanUrls: true,
  // READMEs, designs and changelogs are stored with their packages; `rewrites` gives them their URLs.
  srcDir: "..",
  srcExclude: [
    "*.md",
    ".*/**",
    "tools/**",
    "e2e/**",
    "docs/public/**",
    "packages/*/!(README|DESIGN|CHANGELOG).md",
    "packages/*/!(src|recipe)/**/*.md",
  ],
  rewrites: {
    ...NESTED_PAGES,
    "docs/:page*": ":page*",
    "packages/:name/README.md": "packages/:name.md",
    "packages/:name/DESIGN.md": "design/:name.md",
    "packages/:name/CHANGELOG.md": "changelog/:name.md",
  },
  vite: { publicDir: PUBLIC_DIRECTORY, plugins: [PLAYGROUND_BUNDLES] },
  markdown: {
    config(markdown) {
      linkWithinSite(markdown);
      responsiveTables(markdown);
      embedPlaygrounds(markdown);
    },
  },
  transformPageData: ({ relativePath, frontmatter }) => ({
    frontmatter: { ...pagerOf(relativePath), ...frontmatter },
  }),
  buildEnd: writeLlmsTxt,
  themeConfig: {
    search: {
      provider: "local",
      options: {
        _render: (source, page, markdown) =>
          markdown.render(searchedPart(source, page.relativePath), page),
        miniSearch: {
          searchOptions: {
            // Many options start with a word such as "timeout", and must not displace its guides.
            boostDocument: (id: string) => (id.includes("/options/") ? 0.5 : 1),
          },
          options: {
            // This function is sent to the browser as text, so it must use nothing outside itself.
            processTerm: (term: string) =>
              /^(an?|are|can|do|does|for|how|i|in|is|my|of|on|the|to|what|why|with)$/i.test(term)
                ? null
                : term.toLowerCase(),
          },
        },
      },
    },
    nav: [
      { text: "Getting started", link: "/getting-started" },
      { text: "Tutorial", link: "/build-your-own-cluster" },
      { text: "How it works", link: "/how-it-works/" },
      { text: "Reference", link: "/reference/" },
      { text: "API", link: "/api/index.html", ...STATIC_PAGE },
      {
        text: `v${VERSION}`,
        items: [
          { text: "Upgrading", link: "/upgrading" },
          { text: "Changelogs", items: CHANGELOGS },
        ],
      },
    ],
    ...(REPOSITORY_URL && {
      socialLinks: [{ icon: "github", link: REPOSITORY_URL, ariaLabel: "Repository" }],
    }),
    sidebar: SIDEBAR,
    outline: [2, 3],
  },
});

/** The part of a page's Markdown that the search covers. */
function searchedPart(source: string, path: string): string {
  // Designs, changelogs and upgrade steps mention every topic, but are not how a user gets a task done.
  if (UNSEARCHED.test(path)) return "";
  if (!/^(docs\/)?options\//.test(path)) return source;
  // An option or a function is found by its name, which keeps the index small.
  return source.replaceAll(/<!-- copy -->[^]*?<!-- end of copy -->|^[^#\n].*/gm, "");
}
