import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type DefaultTheme, defineConfig } from "vitepress";
import { linkWithinSite } from "./links.ts";

const REPOSITORY = join(import.meta.dirname, "../..");

/** In the order in which people look for them. */
const PACKAGES = [
  ...[
    "raft",
    "paxos",
    "replication",
    "kv",
    "sharding",
    "leaderless-store",
    "message-queue",
    "file-system",
  ],
  ...["transactions", "distributed-lock", "registry"],
  ...["load-balancer", "consistent-hashing", "mapreduce", "stream", "records"],
  ...["simulation", "transport", "wal", "encryption", "runtime", "cluster", "reference-cluster"],
];
const REFERENCE = readdirSync(join(REPOSITORY, "docs/reference"))
  .filter((file) => file !== "index.md")
  .map((file) => file.slice(0, -".md".length));

/** Three nodes, two of them lit: a quorum. */
const ICON = `data:image/svg+xml,${encodeURIComponent(
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32" fill="#3451b2"><circle cx="16" cy="8" r="6"/><circle cx="8" cy="23" r="6"/><circle cx="24" cy="23" r="6" opacity=".3"/></svg>`,
)}`;

export default defineConfig({
  title: "Quorate",
  description: "The distributed-systems toolbox of TypeScript",
  head: [["link", { rel: "icon", href: ICON }]],
  cleanUrls: true,
  // The pages stand beside what they describe: see `rewrites` for where they appear.
  srcDir: "..",
  srcExclude: [
    "*.md",
    ".*/**",
    "tools/**",
    "e2e/**",
    "packages/*/!(README|DESIGN).md",
    "packages/*/*/**",
  ],
  rewrites: {
    "docs/:page*": ":page*",
    "packages/:name/README.md": "packages/:name.md",
    "packages/:name/DESIGN.md": "design/:name.md",
  },
  markdown: { config: linkWithinSite },
  themeConfig: {
    search: { provider: "local" },
    nav: [
      { text: "Getting started", link: "/getting-started" },
      { text: "Architecture", link: "/architecture" },
      { text: "Reference", link: "/reference/" },
    ],
    sidebar: [
      {
        text: "Guides",
        items: [
          { text: "Getting started", link: "/getting-started" },
          { text: "Architecture", link: "/architecture" },
          { text: "Several machines", link: "/several-machines" },
          { text: "From the demo to three machines", link: "/three-machines" },
          { text: "Operations", link: "/operations" },
          { text: "Raft or Paxos?", link: "/raft-or-paxos" },
          { text: "Test your own system", link: "/test-your-own-system" },
        ],
      },
      { text: "Packages", items: PACKAGES.map(pagesOf) },
      {
        text: "How Quorate is tested",
        items: [
          { text: "Simulator and mutants", link: "/simulator" },
          { text: "Chaos on real processes", link: "/chaos" },
        ],
      },
    ],
    outline: [2, 3],
  },
});

/** A package's README, and below it the pages of its reference and its design. */
function pagesOf(name: string): DefaultTheme.SidebarItem {
  const topics = REFERENCE.filter(
    (page) => page === name || page.startsWith(`${name}-`),
  ).toSorted();
  return {
    text: name,
    link: `/packages/${name}`,
    collapsed: true,
    items: [
      ...topics.map((page) => ({ text: titleOf(page), link: `/reference/${page}` })),
      { text: "Design", link: `/design/${name}` },
    ],
  };
}

function titleOf(page: string): string {
  const text = readFileSync(join(REPOSITORY, "docs/reference", `${page}.md`), "utf8");
  return /^# (.+)$/m.exec(text)?.[1] ?? page;
}
