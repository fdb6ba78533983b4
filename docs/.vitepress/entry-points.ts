import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { documentedEntryPoints, type SourceEntryPoint } from "@quorate/packaging/entry-points";

export const REPOSITORY: string = join(import.meta.dirname, "../..");

/** Static files of the site. The API reference is generated into its `api` directory. */
export const PUBLIC_DIRECTORY: string = join(REPOSITORY, "docs/public");

/** All packages have the same version. */
export const VERSION: string = manifestOf("raft").version;

const SCOPE = "@quorate/";

export interface EntryPoint extends SourceEntryPoint {
  /** URL path of the module's page in the API reference. */
  readonly page: string;
}

interface Manifest {
  readonly version: string;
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

/** The entry points of a package that have a page in the API reference. */
export function entryPointsOf(name: string): readonly EntryPoint[] {
  return documentedEntryPoints(join(REPOSITORY, "packages", name)).map((entryPoint) => ({
    ...entryPoint,
    page: `/api/modules/${entryPoint.importPath.replaceAll(/[@/]/g, "_")}.html`,
  }));
}

function manifestOf(name: string): Manifest {
  const path = join(REPOSITORY, "packages", name, "package.json");
  return JSON.parse(readFileSync(path, "utf8")) as Manifest;
}
