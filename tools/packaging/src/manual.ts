/** Selects the pages and pictures that a package ships, and points their links to its own files. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { type Link, linkTargets, linkTo, replaceLinks } from "./markdown-links.ts";
import { publicPackages, ROOT, type WorkspacePackage } from "./workspace.ts";

/** The contents of files, by their paths in the package. */
export type Manual = ReadonlyMap<string, string | Uint8Array>;

/** What differs between the two forms of a package. Arguments are paths in the repository. */
interface Layout {
  readonly pages: readonly string[];
  /** The path of a page or a picture in the package. */
  place(path: string): string;
  /** The path of a source file in the package, if it has that file or its declarations. */
  findCode(path: string): string | undefined;
  readonly importPrefix: "quorate/" | "@quorate/";
}

/** Has a line for each package, which lists its guides. */
const INDEX = "docs/reference/index.md";
const IN_EVERY_PACKAGE = [
  "installing",
  "reference/replication-disks",
  "reference/replication-recovery",
  "runtimes",
  "troubleshooting",
  "upgrading",
  "upgrading-early-builds",
  "upgrading-from-0-2",
];
/** The site's home page, and the pages about working on the repository. */
const NEVER_SHIPPED =
  /^docs\/(index|chaos|ci-and-releases|comparing-builds|conventions|simulator|writing-\w+)\.md$/;
const PACKAGE_NAMES = publicPackages().map(({ name }) => name);
const PICTURE_OR_EXAMPLE = /\.(png|svg)$|^packages\/[^/]+\/examples\//;

/** A package's own pages, its guides, and the guides that these link to. */
export function packageManual({ name, manifest }: WorkspacePackage): Manual {
  const home = `packages/${name}/`;
  const listed = read(INDEX).match(new RegExp(`^- \\[\`${name}\`\\].*`, "m"))?.[0] ?? "";
  const own = [...ownPages(name), ...linkTargets(INDEX, listed)];
  const linked = own.flatMap(targetsOf).filter((path) => isGuide(path) && path !== INDEX);
  const place = (path: string): string => (path.startsWith(home) ? path.slice(home.length) : path);
  return manualOf({
    pages: [...own, ...linked, ...IN_EVERY_PACKAGE.map((page) => `docs/${page}.md`)],
    place,
    findCode: (path) =>
      manifest.files.some((each) => path.startsWith(`${home}${each}/`)) ? place(path) : undefined,
    importPrefix: "@quorate/",
  });
}

/** The pages of all packages and all guides, in the layout of the repository. Needs the build. */
export function allInOneManual(): Manual {
  const guides = ["docs", "docs/how-it-works", "docs/reference"].flatMap((each) => pagesIn(each));
  const own = publicPackages().flatMap(({ name }) => ownPages(name));
  return manualOf({
    pages: ["README.md", "SECURITY.md", ...own, ...guides.filter(isGuide)],
    place: (path) => path,
    findCode: (path) => {
      if (path === "LICENSE") return path;
      const built = `dist/${path.replace(/\/src\/(.+)\.ts$/, "/dist/$1.d.ts")}`;
      return existsSync(join(ROOT, built)) ? built : undefined;
    },
    importPrefix: "quorate/",
  });
}

function manualOf(layout: Layout): Manual {
  const attachments = layout.pages.flatMap(targetsOf).filter((one) => PICTURE_OR_EXAMPLE.test(one));
  const shipped = new Set([...layout.pages, ...attachments]);
  const relinked = (page: string): string =>
    replaceLinks(page, read(page), (link) => {
      const { target } = link;
      const found = shipped.has(target) ? layout.place(target) : layout.findCode(target);
      if (found === undefined) return mention(link);
      return linkTo(posix.relative(posix.dirname(layout.place(page)), found), link);
    });
  return new Map(
    [...shipped].map((path) => [
      layout.place(path),
      path.endsWith(".md")
        ? withImportNote(relinked(path), layout)
        : readFileSync(join(ROOT, path)),
    ]),
  );
}

/** Names a target that is not shipped. The name of an export or a package needs no path. */
function mention({ text, target, anchor }: Link): string {
  const isName = /^`[^`]+`$/.test(text) && /^packages\/[^/]+\/(src\/|README)/.test(target);
  if (isName) return text;
  const [, name, page] = /^packages\/([^/]+)\/(.+\.md)$/.exec(target) ?? [];
  const owner = name ?? PACKAGE_NAMES.find((each) => target.startsWith(`docs/reference/${each}`));
  const place = owner ? `\`@quorate/${owner}\`` : "Quorate's repository";
  return `${text} (\`${page ?? target}${anchor}\` in ${place})`;
}

/** The examples stay unchanged, because they must match the page's installation steps. */
function withImportNote(page: string, { importPrefix }: Layout): string {
  const isAllInOne = importPrefix === "quorate/";
  const other = isAllInOne ? "@quorate/" : "quorate/";
  if (!page.includes(`from "${other}`)) return page;
  const form = isAllInOne ? "the all-in-one package" : "single packages";
  const note = `> With ${form} installed, import \`${importPrefix}NAME\` instead of \`${other}NAME\`.`;
  return page.replace(/^# .*\n/, (title) => `${title}\n${note}\n`);
}

function ownPages(name: string): readonly string[] {
  return [...pagesIn(`packages/${name}`), ...pagesIn(`packages/${name}/src`, { recursive: true })];
}

function pagesIn(directory: string, { recursive = false } = {}): readonly string[] {
  return readdirSync(join(ROOT, directory), { recursive, encoding: "utf8" })
    .filter((file) => file.endsWith(".md"))
    .map((file) => `${directory}/${file.replaceAll("\\", "/")}`);
}

function isGuide(path: string): boolean {
  return /^docs\/.*\.md$/.test(path) && !NEVER_SHIPPED.test(path);
}

function targetsOf(page: string): readonly string[] {
  return linkTargets(page, read(page));
}

function read(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}
