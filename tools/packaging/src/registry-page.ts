import { linkTo, replaceLinks } from "./markdown-links.ts";

/** The public repository of the sources. */
export interface Repository {
  /** `https://host/owner/name`, without a trailing slash. */
  readonly url: string;
  /** The tag of the release, so that links lead to the pages of this version. */
  readonly tag: string;
}

/** The manifest fields that the registry shows next to the README. */
export interface RegistryFields {
  readonly repository: { readonly type: "git"; readonly url: string; readonly directory: string };
  readonly homepage: string;
  readonly bugs: string;
}

/** npm accepts provenance only if `repository` names the repository whose workflow publishes. */
export function registryFields(name: string, { url, tag }: Repository): RegistryFields {
  const directory = `packages/${name}`;
  return {
    repository: { type: "git", url: `git+${url}.git`, directory },
    homepage: `${url}/tree/${tag}/${directory}#readme`,
    bugs: `${url}/issues`,
  };
}

/**
 * Rewrites a package's README for the registry. Links point into the repository, and packages are
 * installed and imported by their published names.
 *
 * @param names The names of all packages. Other strings that start with `quorate/` stay unchanged.
 * @throws {Error} if the README has no "Install" section.
 */
export function registryPage(
  readme: string,
  name: string,
  names: readonly string[],
  { url, tag }: Repository,
): string {
  const scoped = new RegExp(`(["'\`])quorate/(?=(?:${names.join("|")})\\b)`, "g");
  const renamed = readme.replaceAll(scoped, "$1@quorate/");
  const page = replaceLinks(`packages/${name}/README.md`, renamed, (link) =>
    // A `blob` URL is an HTML page, which cannot be the source of an image.
    linkTo(`${url}/${link.isImage ? "raw" : "blob"}/${tag}/${link.target}`, link),
  );
  const install = /^## Install\n[^]*?(?=^## )/m;
  const [section] = install.exec(page) ?? [];
  if (!section) throw new Error(`the README of ${name} has no section "## Install"`);
  const own = `npm install ${[...importedBy(page, name)].join(" ")}`;
  const libraries = section.match(/^npm install (?!\.\/vendor\/).+$/gm) ?? [];
  const commands = [own, ...libraries].join("\n");
  return page.replace(install, `## Install\n\n\`\`\`sh\n${commands}\n\`\`\`\n\n`);
}

/** The package itself, then the others that its examples import. */
function importedBy(page: string, name: string): ReadonlySet<string> {
  const imported = [...page.matchAll(/from "(@quorate\/[a-z-]+)/g)].map(([, found]) => found!);
  return new Set([`@quorate/${name}`, ...imported.toSorted()]);
}
