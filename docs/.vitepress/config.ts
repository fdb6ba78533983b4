import { embedPlaygrounds } from "@quorate/playground/embed";
import { PLAYGROUND_BUNDLES } from "@quorate/playground/vite-plugin";
import { type DefaultTheme, defineConfig } from "vitepress";
import { NESTED_PAGES, PREFIX } from "./addresses.ts";
import { type PackageContents, readContents } from "./contents.ts";
import { entryPointsOf, PUBLIC_DIRECTORY } from "./entry-points.ts";
import { linkWithinSite } from "./links.ts";
import { writeLlmsTxt } from "./llms-txt.ts";
import { responsiveTables, TABLE_STYLES } from "./tables.ts";

const [HEADLINE = [], SUPPORTING = []] = readContents().map(({ packages }) => packages);

const UNSEARCHED = /^design\/|DESIGN\.md$|upgrading[\w-]*\.md$/;

/** API pages are static files, so links to them must bypass the VitePress router. */
const STATIC_PAGE = { target: "_self" };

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
  // READMEs and designs are stored with their packages; `rewrites` gives them their URLs.
  srcDir: "..",
  srcExclude: [
    "*.md",
    ".*/**",
    "tools/**",
    "e2e/**",
    "docs/public/**",
    "packages/*/!(README|DESIGN).md",
    "packages/*/!(src|recipe)/**/*.md",
  ],
  rewrites: {
    ...NESTED_PAGES,
    "docs/:page*": ":page*",
    "packages/:name/README.md": "packages/:name.md",
    "packages/:name/DESIGN.md": "design/:name.md",
  },
  vite: { publicDir: PUBLIC_DIRECTORY, plugins: [PLAYGROUND_BUNDLES] },
  markdown: {
    config(markdown) {
      linkWithinSite(markdown);
      responsiveTables(markdown);
      embedPlaygrounds(markdown);
    },
  },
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
    ],
    sidebar: [
      {
        text: "Start here",
        items: [
          { text: "Getting started", link: "/getting-started" },
          { text: "Installing", link: "/installing" },
          { text: "The recipe", link: "/recipe" },
          { text: "Glossary", link: "/glossary" },
        ],
      },
      {
        text: "How it works",
        link: "/how-it-works/",
        items: [
          { text: "Transport", link: "/how-it-works/transport" },
          { text: "Raft", link: "/how-it-works/raft" },
          { text: "Paxos", link: "/how-it-works/paxos" },
          { text: "Zab", link: "/how-it-works/zab" },
          { text: "Consistent hashing", link: "/how-it-works/consistent-hashing" },
          { text: "Distributed locks", link: "/how-it-works/distributed-lock" },
          { text: "Load balancing", link: "/how-it-works/load-balancer" },
          { text: "MapReduce", link: "/how-it-works/mapreduce" },
          { text: "Stream processing", link: "/how-it-works/stream" },
          { text: "Two-phase commit and sagas", link: "/how-it-works/transactions" },
          { text: "Consistency or availability", link: "/how-it-works/consistency" },
        ],
      },
      { text: "Packages", items: HEADLINE.map(pagesOf) },
      {
        text: "Guides",
        items: [
          { text: "Book seats with replicated state", link: "/book-seats" },
          { text: "Run an auction with rooms", link: "/run-an-auction" },
          { text: "Runtimes and bundlers", link: "/runtimes" },
          { text: "Architecture", link: "/architecture" },
          { text: "Kubernetes and Compose", link: "/deploy" },
          { text: "Shut down and deploy", link: "/shut-down-and-deploy" },
          { text: "Connect nodes across machines", link: "/several-machines" },
          { text: "Operate nodes", link: "/operations" },
          { text: "Traces, metrics and logs", link: "/observability" },
          { text: "Raft, Paxos or Zab?", link: "/raft-or-paxos" },
          { text: "Test your own system", link: "/test-your-own-system" },
          { text: "Performance", link: "/performance" },
          { text: "Troubleshooting", link: "/troubleshooting" },
        ],
      },
      {
        text: "Build your own cluster",
        items: [
          { text: "Steps 1 to 4: bookings", link: "/build-your-own-cluster" },
          { text: "Steps 5 to 7: background jobs", link: "/build-your-own-cluster-jobs" },
          { text: "Step 8: one declaration", link: "/build-your-own-cluster-machines" },
          { text: "Daily development", link: "/daily-development" },
        ],
      },
      {
        text: "Run a service",
        items: SUPPORTING.flatMap(({ name, guides }) => (name === "cluster" ? guides : [])),
      },
      { text: "Supporting packages", items: SUPPORTING.map(pagesOf) },
      {
        text: "How Quorate is tested",
        items: [
          { text: "Simulator and mutants", link: "/simulator" },
          { text: "Chaos on real processes", link: "/chaos" },
        ],
      },
      {
        text: "Releases",
        items: [
          { text: "Upgrading", link: "/upgrading" },
          { text: "Upgrading from an early build", link: "/upgrading-early-builds" },
          { text: "Comparing two builds", link: "/comparing-builds" },
          { text: "CI and releases", link: "/ci-and-releases" },
        ],
      },
    ],
    outline: [2, 3],
  },
});

/** The part of a page's Markdown that the search covers. */
function searchedPart(source: string, path: string): string {
  // Designs and upgrade steps mention every topic, but are not how a user gets a task done.
  if (UNSEARCHED.test(path)) return "";
  // An option is found by its name, which keeps the index small.
  return /^(docs\/)?options\//.test(path) ? source.replaceAll(/^[^#\n].*/gm, "") : source;
}

/** A package's sidebar group: its README, guides, options, design and API pages. */
function pagesOf({ name, guides }: PackageContents): DefaultTheme.SidebarItem {
  return {
    text: name,
    link: `/packages/${name}`,
    collapsed: true,
    items: [
      ...guides,
      { text: "All options", link: `/options/${name}` },
      { text: "Design", link: `/design/${name}` },
      ...(name === "replication"
        ? [{ text: "Design of replicate()", link: "/design/replicate" }]
        : []),
      {
        text: "API",
        items: entryPointsOf(name).map(({ importPath, page }) => ({
          text: importPath,
          link: page,
          ...STATIC_PAGE,
        })),
      },
    ],
  };
}
