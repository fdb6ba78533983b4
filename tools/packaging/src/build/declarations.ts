import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { dropSourceMapLink, renameImports } from "./edit-module.ts";

/**
 * The sources are written for `isolatedDeclarations`, so no other package has to be built or even
 * installed. Type checking is a separate task.
 */
const COMPILER_FLAGS = [
  "--ignoreConfig",
  "--noCheck",
  // Each thread would set up a checker of its own, and turbo already builds a package per core.
  "--singleThreaded",
  "--isolatedDeclarations",
  "--declaration",
  "--declarationMap",
  "--emitDeclarationOnly",
  "--exactOptionalPropertyTypes",
  "--target=es2025",
  "--lib=esnext",
  "--module=nodenext",
  "--rootDir=src",
  "--outDir=dist",
].flatMap((flag) => flag.split("="));

/** Writes a `.d.ts` and a `.d.cts` file to `dist` for every module that the entry points reach. */
export function emitDeclarations(entryPoints: readonly string[]): void {
  const typescript = dirname(createRequire(import.meta.url).resolve("typescript/package.json"));
  const args = [join(typescript, "bin/tsc"), ...COMPILER_FLAGS, ...entryPoints];
  // The compiler is a Go program that exits within a second, so collecting its garbage is wasted.
  execFileSync(process.execPath, args, { stdio: "inherit", env: { GOGC: "off", ...process.env } });

  for (const file of readdirSync("dist", { recursive: true, encoding: "utf8" })) {
    if (!file.endsWith(".d.ts")) continue;
    const path = join("dist", file);
    const code = dropSourceMapLink(readFileSync(path, "utf8"));
    writeFileSync(path.replace(/ts$/, "cts"), renameImports({ path, code }, commonJsSpecifier));
  }
}

function commonJsSpecifier(specifier: string): string {
  return specifier.startsWith(".") ? specifier.replace(/\.ts$/, ".cjs") : specifier;
}
