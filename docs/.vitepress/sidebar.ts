/** The sidebar, which lists each page once, and the Previous and Next links that follow its order. */
import type { DefaultTheme } from "vitepress";
import { type Guide, type PackageContents, readContents } from "./contents.ts";
import { entryPointsOf } from "./entry-points.ts";

/** API pages are static files, so links to them must bypass the VitePress router. */
export const STATIC_PAGE = { target: "_self" } as const;

const [HEADLINE = [], SUPPORTING = []] = readContents().map(({ packages }) => packages);

const GENERAL_GUIDES: readonly Guide[] = [
  { text: "Book seats with replicated state", link: "/book-seats" },
  { text: "Run an auction with rooms", link: "/run-an-auction" },
  { text: "Runtimes and bundlers", link: "/runtimes" },
  { text: "Architecture", link: "/architecture" },
  { text: "Shut down gracefully", link: "/graceful-shutdown" },
  { text: "Traces, metrics and logs", link: "/observability" },
  { text: "Raft, Paxos or Zab?", link: "/raft-or-paxos" },
  { text: "Test your own system", link: "/test-your-own-system" },
  { text: "Performance", link: "/performance" },
  { text: "Unknown outcomes", link: "/unknown-outcomes" },
  { text: "Troubleshooting", link: "/troubleshooting" },
  { text: "Warning codes", link: "/warnings" },
];
const SERVICE_GUIDES = guidesOf("cluster");
const REPLICATE_OPERATIONS = sequenceOf("raft", "replication-production", "replication-runbook");
const CLUSTER_OPERATIONS = sequenceOf("cluster", "cluster-deploy", "cluster-admin-routes");

export const SIDEBAR: DefaultTheme.SidebarItem[] = [
  {
    text: "Start here",
    items: [
      { text: "Getting started", link: "/getting-started" },
      { text: "How Quorate is verified", link: "/verification" },
      { text: "Installing", link: "/installing" },
      { text: "The recipe", link: "/recipe" },
      { text: "Glossary", link: "/glossary" },
      { text: "All guides", link: "/reference/" },
      { text: "API index", link: "/options/functions" },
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
    items: [...GENERAL_GUIDES],
  },
  { text: "Operate replicate()", items: [...REPLICATE_OPERATIONS] },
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
    text: "Write a service with defineCluster",
    items: SERVICE_GUIDES.filter((guide) => !CLUSTER_OPERATIONS.includes(guide)),
  },
  { text: "Operate a service of defineCluster", items: [...CLUSTER_OPERATIONS] },
  { text: "Supporting packages", items: SUPPORTING.map(pagesOf) },
  {
    text: "How Quorate is tested",
    items: [
      { text: "Simulator and mutants", link: "/simulator" },
      { text: "Chaos on real processes", link: "/chaos" },
    ],
  },
  {
    text: "Contribute",
    items: [
      { text: "Code conventions", link: "/conventions" },
      { text: "Write tests", link: "/writing-tests" },
      { text: "Write documents", link: "/writing-documents" },
    ],
  },
  {
    text: "Releases",
    items: [
      { text: "Upgrading", link: "/upgrading" },
      { text: "Upgrading from 0.2", link: "/upgrading-from-0-2" },
      { text: "Upgrading from early builds", link: "/upgrading-early-builds" },
      { text: "Comparing two builds", link: "/comparing-builds" },
      { text: "CI and releases", link: "/ci-and-releases" },
    ],
  },
];

/** The changelogs of the headline packages. The sidebar has those of all packages. */
export const CHANGELOGS: DefaultTheme.NavItemWithLink[] = HEADLINE.map(({ name }) => ({
  text: name,
  link: `/changelog/${name}`,
}));

const READING_ORDER = pagesIn(SIDEBAR);

/**
 * The front matter for a page's Previous and Next links, where `false` hides a link. VitePress's
 * default would include the API pages without their `target`, and its router shows those as a 404.
 *
 * @param path The page's path after `rewrites`, such as `packages/raft.md`.
 */
export function pagerOf(path: string): Readonly<Record<"prev" | "next", Guide | false>> {
  const index = READING_ORDER.findIndex(
    ({ link }) => link === `/${path.replace(/(index)?\.md$/, "")}`,
  );
  if (index === -1) return { prev: false, next: false };
  return { prev: READING_ORDER[index - 1] ?? false, next: READING_ORDER[index + 1] ?? false };
}

function pagesIn(items: readonly DefaultTheme.SidebarItem[]): readonly Guide[] {
  return items.flatMap(
    ({ text = "", docFooterText = text, link, target, items: children = [] }) => [
      ...(link === undefined || target === STATIC_PAGE.target
        ? []
        : [{ text: docFooterText, link }]),
      ...pagesIn(children),
    ],
  );
}

function guidesOf(name: string): readonly Guide[] {
  return [...HEADLINE, ...SUPPORTING].find((each) => each.name === name)?.guides ?? [];
}

/** The guides of a package from the page `first` to the page `last`. */
function sequenceOf(name: string, first: string, last: string): readonly Guide[] {
  const guides = guidesOf(name);
  const indexOf = (page: string): number =>
    guides.findIndex(({ link }) => link === `/reference/${page}`);
  return guides.slice(indexOf(first), indexOf(last) + 1);
}

/** A package's sidebar group: its README, guides, options, design, changelog and API pages. */
function pagesOf({ name, guides }: PackageContents): DefaultTheme.SidebarItem {
  // The guides to `replicate()` apply to several packages. Most readers start with Raft.
  const elsewhere = [
    ...GENERAL_GUIDES,
    ...SERVICE_GUIDES,
    ...REPLICATE_OPERATIONS,
    ...(name === "raft" ? [] : guidesOf("raft")),
  ];
  return {
    text: name,
    link: `/packages/${name}`,
    collapsed: true,
    items: [
      ...guides.filter((guide) => !elsewhere.some(({ link }) => link === guide.link)),
      { text: "All options", docFooterText: `Options of ${name}`, link: `/options/${name}` },
      { text: "Design", docFooterText: `Design of ${name}`, link: `/design/${name}` },
      ...(name === "replication"
        ? [{ text: "Design of replicate()", link: "/design/replicate" }]
        : []),
      { text: "Changelog", docFooterText: `Changelog of ${name}`, link: `/changelog/${name}` },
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
