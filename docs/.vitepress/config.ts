import { embedPlaygrounds } from "@quorate/playground/embed";
import { PLAYGROUND_BUNDLES } from "@quorate/playground/vite-plugin";
import { defineConfig } from "vitepress";
import { NESTED_PAGES, PREFIX, REPOSITORY_URL } from "./addresses.ts";
import { anchorOf, anchorWarningRows } from "./anchors.ts";
import { PUBLIC_DIRECTORY, VERSION } from "./entry-points.ts";
import { foldIndex } from "./folded-index.ts";
import { linkWithinSite } from "./links.ts";
import { writeLlmsTxt } from "./llms-txt.ts";
import { SEARCH } from "./search.ts";
import { CHANGELOGS, pagerOf, SIDEBAR, STATIC_PAGE } from "./sidebar.ts";
import { responsiveTables, TABLE_STYLES } from "./tables.ts";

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
    anchor: { slugify: anchorOf },
    config(markdown) {
      foldIndex(markdown);
      anchorWarningRows(markdown);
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
    search: { provider: "local", options: SEARCH },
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
