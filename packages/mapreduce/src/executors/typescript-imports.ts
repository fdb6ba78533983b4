/**
 * TypeScript imports `./x.ts` as `./x.js`, which Node.js does not resolve. The fallback loader,
 * jiti, does, but it is slow to load and prevents a chain from reusing its threads. So this file
 * resolves such imports with a hook. jiti also accepts code that Node.js rejects only while running
 * it, so the files are scanned first. In any doubt, they are left to jiti.
 */
import { readFileSync } from "node:fs";
import nodeModule from "node:module";
import { jobFiles } from "./job-files.ts";
import { hasPreload } from "./job-modules.ts";

const RELATIVE_IMPORT = /\b(import|export)\b([\w\s{},*$]+?)\bfrom\s*["']\..*?["']/g;
/** Comments, and names in a position that may be part of a type. */
const NO_VALUE =
  /\/\/.*|\/\*[^]*?\*\/|\btypeof \w+|([:<|&]|\b(as|implements|extends))\s*[A-Z]\w*\b(?![(.])/g;
/**
 * CommonJS names, dynamic imports, and other properties of `import.meta` than the module's path.
 */
const MAY_NEED_JITI =
  /\b(__dirname|__filename|require|exports)\b|\bmodule\.\w|\bimport\s*\(|\bimport\.meta(?!\.(url|dirname|filename))/;
/** For other packages, jiti and Node.js may disagree about the default export. */
const QUORATE = /^@?quorate\//;

/** Runs `load` while Node.js resolves the `./x.js` imports of a job's files to `./x.ts`. */
export async function withTypeScriptImports<T>(url: string, load: () => Promise<T>): Promise<T> {
  const renamed = renamedImports(url);
  if (renamed.size === 0) return load();
  const hooks = nodeModule.registerHooks?.({
    resolve: (specifier, context, next) => {
      const isRelative = specifier.startsWith(".") && context.parentURL?.startsWith("file:");
      const source = isRelative && renamed.get(new URL(specifier, context.parentURL).href);
      return next(source || specifier, context);
    },
  });
  try {
    return await load();
  } finally {
    hooks?.deregister();
  }
}

/** Maps the URLs of missing JavaScript files to their sources. Empty if the job may need jiti. */
function renamedImports(entry: string): ReadonlyMap<string, string> {
  if (!isStrippedByNode(entry)) return new Map();
  const files = jobFiles(entry);
  const renamed = new Map<string, string>();
  /**
   * By location, whether Node.js can run a file and its imports without jiti. An entry is false
   * during its own check, so an import cycle fails the check: jiti tolerates more cycles.
   */
  const isPlain = new Map<string, boolean>();
  const check = (url: string): boolean => {
    const file = files.get(url);
    if (!file) return false;
    const { location, code, packages, imports } = file;
    if (isPlain.has(location)) return isPlain.get(location)!;
    isPlain.set(location, false);
    if (!isEsModule(location) || MAY_NEED_JITI.test(code) || mayImportOnlyTypes(code)) return false;
    if (!packages.every((each) => nodeModule.isBuiltin(each) || QUORATE.test(each))) return false;
    for (const { written, found } of imports) {
      if (found === written.replace(/js$/, "ts") && found !== written) renamed.set(written, found);
      else if (found !== written) return false;
      if (!check(found)) return false;
    }
    isPlain.set(location, true);
    return true;
  };
  try {
    return check(entry) ? renamed : new Map();
  } catch {
    return new Map(); // jiti finds the file, or reports the error.
  }
}

/** jiti drops an import whose names are unused or only used as types, but Node.js runs the file. */
function mayImportOnlyTypes(code: string): boolean {
  const body = code.replace(RELATIVE_IMPORT, "").replace(NO_VALUE, "");
  return [...code.matchAll(RELATIVE_IMPORT)].some(([, keyword, clause]) => {
    const names: string[] = clause!.replace(/\btype\s[\w\s]+/g, "").match(/\w+|\*/g) ?? [];
    if (keyword === "export") return names.length === 0;
    return !names.some((name) => {
      if (name === "*" || name === "as") return false;
      // A class or a namespace can occur in a type, so only a call shows that it is needed.
      const needsCall = names.includes("*") || /^[A-Z].*[a-z]/.test(name);
      return new RegExp(`\\b${name}\\b${needsCall ? "[.\\w]*\\(" : ""}`).test(body);
    });
  });
}

/** Whether Node.js itself strips this file's types, and no other loader may be installed. */
function isStrippedByNode(url: string): boolean {
  if (!process.features.typescript || !/^file:.*\.m?ts($|\?)/.test(url)) return false;
  const hasLoader = hasPreload() || ".ts" in nodeModule.createRequire(url).extensions;
  return !hasLoader;
}

function isEsModule(url: string): boolean {
  const { pathname } = new URL(url);
  if (!/\.[jt]s$/.test(pathname)) return /\.m[jt]s$/.test(pathname);
  const manifest = nodeModule.findPackageJSON(url)!;
  return JSON.parse(readFileSync(manifest, "utf8")).type === "module";
}
