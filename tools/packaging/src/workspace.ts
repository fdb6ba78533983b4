import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** The root directory of the checkout. */
export const ROOT: string = join(import.meta.dirname, "../../..");

/** The files of one entry point, by export condition. */
export interface EntryPoint {
  readonly "@quorate/source": string;
  readonly require: string;
  readonly default: string;
}

/** The fields of a package.json that the release tools and their tests read. */
export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly private?: boolean;
  readonly files: readonly string[];
  readonly exports: Readonly<Record<string, string | EntryPoint>>;
  readonly bin?: Readonly<Record<string, string>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

/** A package of the workspace. */
export interface WorkspacePackage {
  /** The name without its scope, which is also the name of its directory: `raft`. */
  readonly name: string;
  readonly folder: string;
  readonly manifest: Manifest;
}

/** The packages that a checkout publishes, sorted by name. */
export function publicPackages(root: string = ROOT): readonly WorkspacePackage[] {
  return readdirSync(join(root, "packages"))
    .map((name) => ({ name, folder: join(root, "packages", name) }))
    .filter(({ folder }) => existsSync(join(folder, "package.json")))
    .map(({ name, folder }) => ({ name, folder, manifest: manifestOf(folder) }))
    .filter(({ manifest }) => manifest.private !== true);
}

/** The given packages and all packages of the workspace that they need at run time. */
export function withDependencies(wanted: readonly WorkspacePackage[]): readonly WorkspacePackage[] {
  const all = publicPackages();
  const needed = new Set(wanted.map(({ manifest }) => manifest.name));
  // Iterating over a Set also visits the names that are added during the loop.
  for (const name of needed) {
    const found = all.find(({ manifest }) => manifest.name === name);
    for (const dependency of Object.keys(found?.manifest.dependencies ?? {})) {
      needed.add(dependency);
    }
  }
  return all.filter(({ manifest }) => needed.has(manifest.name));
}

/** Reads the package.json in `directory`. */
export function manifestOf(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, "package.json"), "utf8")) as Manifest;
}
