/**
 * Assembles the all-in-one package `quorate` in `dist/` from the built packages. It compiles
 * nothing: the code is copied, and its imports of `@quorate/NAME` become `quorate/NAME`.
 *
 * - `dist/packages/NAME/` has the layout of the published package, without sources, source maps
 *   and the declarations of private modules.
 * - `dist/entries/` has files for each entry point, so that one pattern in `exports` covers them.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { dropSourceMapLink, hasDefaultExport, renameImports } from "./build/edit-module.ts";
import { type EntryPoint, publicPackages, ROOT, type WorkspacePackage } from "./workspace.ts";

const OUTPUT = join(ROOT, "dist");
/** Published so that people can read them; `quorate` leaves them out to stay small. */
const SOURCE_DIRECTORIES = new Set(["src", "assembly"]);
const CODE_FILE = /\.c?[jt]s$/;
const DECLARATIONS = /\.d\.c?ts$/;

function copyPackage(built: WorkspacePackage): void {
  const { name, folder, manifest } = built;
  const declared = declaredModules(built);
  for (const directory of manifest.files.filter((each) => !SOURCE_DIRECTORIES.has(each))) {
    const files = readdirSync(join(folder, directory), { recursive: true, encoding: "utf8" });
    for (const file of files) {
      const path = join(folder, directory, file);
      const stats = statSync(path);
      if (stats.isDirectory() || file.endsWith(".map")) continue;
      if (DECLARATIONS.test(file) && !declared.has(path.replace(DECLARATIONS, ""))) continue;
      const content = CODE_FILE.test(file) ? unscopedCode(path) : readFileSync(path);
      write(join("packages", name, directory, file), content, stats.mode);
    }
  }
}

/** The modules that the types of the entry points refer to, as paths without an extension. */
function declaredModules({ folder, manifest }: WorkspacePackage): ReadonlySet<string> {
  const entries = Object.values(manifest.exports).filter((target) => typeof target !== "string");
  const modules = new Set(entries.map((one) => join(folder, one.default.replace(CODE_FILE, ""))));
  // Iterating over a Set also visits the values that are added during the loop.
  for (const module of modules) {
    const path = `${module}.d.ts`;
    renameImports({ path, code: readFileSync(path, "utf8") }, (specifier) => {
      if (specifier.startsWith("."))
        modules.add(join(path, "..", specifier.replace(CODE_FILE, "")));
      return specifier;
    });
  }
  return modules;
}

function unscopedCode(path: string): string {
  const code = dropSourceMapLink(readFileSync(path, "utf8"));
  if (!code.includes("@quorate/")) return code;
  return renameImports({ path, code }, (specifier) =>
    specifier.startsWith("@quorate/") ? specifier.slice("@".length) : specifier,
  );
}

function writeEntry({ name, folder }: WorkspacePackage, subpath: string, target: EntryPoint): void {
  const entry = posix.join("entries", name, subpath);
  const specifierOf = (file: string): string =>
    JSON.stringify(posix.relative(posix.dirname(entry), posix.join("packages", name, file)));
  const path = join(folder, target.default);
  const hasDefault = hasDefaultExport({ path, code: readFileSync(path, "utf8") });
  const reexport = (file: string): string =>
    `export * from ${specifierOf(file)};\n` +
    (hasDefault ? `export { default } from ${specifierOf(file)};\n` : "");

  write(`${entry}.js`, reexport(target.default));
  write(`${entry}.d.ts`, reexport(target.default));
  write(`${entry}.cjs`, `module.exports = require(${specifierOf(target.require)});\n`);
  write(`${entry}.d.cts`, reexport(target.require));
}

function write(file: string, content: string | Uint8Array, mode?: number): void {
  const path = join(OUTPUT, file);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
}

rmSync(OUTPUT, { recursive: true, force: true });
for (const built of publicPackages()) {
  copyPackage(built);
  for (const [subpath, target] of Object.entries(built.manifest.exports)) {
    if (typeof target !== "string") writeEntry(built, subpath, target);
  }
}
