import { readFileSync } from "node:fs";
import { join, posix } from "node:path";

/** One importable module of a package. */
export interface SourceEntryPoint {
  /** For example `@quorate/transport/tcp`. */
  readonly importPath: string;
  /** The path of the source file, starting with the package's directory. */
  readonly source: string;
}

interface Manifest {
  readonly name: string;
  readonly exports: Readonly<Record<string, string | { readonly "@quorate/source": string }>>;
}

/** Reads a package's entry points from the `@quorate/source` conditions of its manifest. */
export function sourceEntryPoints(directory: string): readonly SourceEntryPoint[] {
  const manifest = readFileSync(join(directory, "package.json"), "utf8");
  const { name, exports } = JSON.parse(manifest) as Manifest;
  return Object.entries(exports).flatMap(([subpath, target]) => {
    if (typeof target === "string") return [];
    // tsup reads its entries as globs, in which a backslash is no separator.
    const source = posix.join(directory, target["@quorate/source"]);
    return { importPath: posix.join(name, subpath), source };
  });
}

/** Whether an import path is only for sibling packages, and can change in any release. */
export function isInternal(importPath: string): boolean {
  return importPath.endsWith("/internal");
}

/** The entry points that neither their path nor their `@packageDocumentation` marks as internal. */
export function documentedEntryPoints(directory: string): readonly SourceEntryPoint[] {
  return sourceEntryPoints(directory).filter(({ importPath, source }) => {
    if (isInternal(importPath)) return false;
    const comment = /^\/\*\*.*?\*\//s.exec(readFileSync(source, "utf8"))?.[0] ?? "";
    return !(comment.includes("@packageDocumentation") && comment.includes("@internal"));
  });
}
