import { readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";

export const REPOSITORY: string = join(import.meta.dirname, "../..");

/** Static files of the site. The API reference is generated into its `api` directory. */
export const PUBLIC_DIRECTORY: string = join(REPOSITORY, "docs/public");

const SCOPE = "@quorate/";

/** One importable module of a package. */
export interface EntryPoint {
  /** For example `@quorate/transport/tcp`. */
  readonly importPath: string;
  /** Absolute path of the source file. */
  readonly source: string;
  /** URL path of the module's page in the API reference. */
  readonly page: string;
}

interface Manifest {
  readonly name: string;
  readonly exports: Readonly<Record<string, string | { readonly "@quorate/source"?: string }>>;
  readonly dependencies?: Readonly<Record<string, string>>;
}

/** The directory names of all packages, each after the packages that it depends on. */
export function packagesInDependencyOrder(): readonly string[] {
  const ordered = new Set<string>();
  const visit = (name: string): void => {
    if (ordered.has(name)) return;
    for (const dependency of Object.keys(manifestOf(name).dependencies ?? {})) {
      if (dependency.startsWith(SCOPE)) visit(dependency.slice(SCOPE.length));
    }
    ordered.add(name);
  };
  for (const name of readdirSync(join(REPOSITORY, "packages")).toSorted()) visit(name);
  return [...ordered];
}

/**
 * Reads a package's entry points from the `@quorate/source` conditions of its manifest. Modules
 * that are internal as a whole are left out.
 */
export function entryPointsOf(name: string): readonly EntryPoint[] {
  const manifest = manifestOf(name);
  return Object.entries(manifest.exports).flatMap(([subpath, target]) => {
    const source = typeof target === "string" ? undefined : target["@quorate/source"];
    if (source === undefined) return [];
    const path = join(REPOSITORY, "packages", name, source);
    if (isInternalModule(path)) return [];
    const importPath = posix.join(manifest.name, subpath);
    return {
      importPath,
      source: path,
      page: `/api/modules/${importPath.replaceAll(/[@/]/g, "_")}.html`,
    };
  });
}

/** Whether the module's own doc comment, the one with `@packageDocumentation`, marks it internal. */
function isInternalModule(path: string): boolean {
  const comment = /^\/\*\*.*?\*\//s.exec(readFileSync(path, "utf8"))?.[0] ?? "";
  return comment.includes("@packageDocumentation") && comment.includes("@internal");
}

function manifestOf(name: string): Manifest {
  const path = join(REPOSITORY, "packages", name, "package.json");
  return JSON.parse(readFileSync(path, "utf8")) as Manifest;
}
