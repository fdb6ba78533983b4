import { readFileSync } from "node:fs";
import nodeModule from "node:module";

/** The part of the `jiti` package that `importModule` uses. */
interface Jiti {
  createJiti(
    url: string,
    options?: { tsconfigPaths: boolean },
  ): { import(url: string): Promise<unknown> };
}

/**
 * Imports a user's module with `import()`, and falls back to the transpiler jiti for TypeScript
 * that this cannot load. Node.js strips types, but compiles no enums and resolves no
 * imports without an extension.
 *
 * @param loadJiti Pass `() => import("jiti")`, so that only the calling package depends on jiti.
 */
export async function importModule(url: string, loadJiti: () => Promise<Jiti>): Promise<unknown> {
  if (!isStrippedAsCommonJs(url)) {
    try {
      return compiledExports(await importNatively(url));
    } catch (error) {
      if (!(await needsTranspiling(url, error))) throw error;
    }
  }
  const jiti = await loadJiti();
  try {
    return jiti.createJiti(url, { tsconfigPaths: true }).import(url);
  } catch {
    // The import is not awaited, so only `createJiti` gets here. It reads tsconfig.json, which may
    // extend a development dependency that is not deployed.
    return jiti.createJiti(url).import(url);
  }
}

/** Unwraps an ES module that was compiled to CommonJS: Node.js puts its exports in `default`. */
function compiledExports(namespace: unknown): unknown {
  const { default: exports } = namespace as { readonly default?: unknown };
  return Reflect.get(Object(exports), "__esModule") && "default" in Object(exports)
    ? exports
    : namespace;
}

function importNatively(url: string): Promise<unknown> {
  return import(/* @vite-ignore */ /* webpackIgnore: true */ url);
}

/**
 * Whether Node.js would run this TypeScript file as CommonJS, without converting its `import` and
 * `export`. That prints a warning, and fails only during evaluation, so `canLink` would blame the
 * module's own code. Such a file therefore goes straight to jiti.
 */
function isStrippedAsCommonJs(url: string): boolean {
  if (!process.features.typescript || !/^file:.*\.c?ts$/.test(url)) return false;
  // A loader such as ts-node registers the extension, and converts the file itself.
  const hasLoader = ".ts" in nodeModule.createRequire(url).extensions;
  if (hasLoader) return false;
  if (url.endsWith(".cts")) return true;
  try {
    const manifest = nodeModule.findPackageJSON(url)!;
    return JSON.parse(readFileSync(manifest, "utf8")).type === "commonjs";
  } catch {
    return false; // Without a package.json, Node.js detects the format.
  }
}

async function needsTranspiling(url: string, error: unknown): Promise<boolean> {
  const code = String((error as NodeJS.ErrnoException)?.code);
  if (code === "ERR_UNKNOWN_FILE_EXTENSION") return true;
  const isTypeScript = /\.[cm]?ts($|[?#])/.test(url) || /TYPESCRIPT|TYPE_STRIPPING/.test(code);
  return isTypeScript && !(await canLink(url));
}

/**
 * Whether a module and its imports can be resolved, parsed and linked. If so, the failed import ran
 * the module's code, which jiti must not run again. The error's class or code does not show this.
 *
 * Node.js links a whole import graph before it evaluates any module. The probe's first import
 * therefore throws "linked" only if linking succeeded, and before the user's code can run.
 */
async function canLink(url: string): Promise<boolean> {
  // Node.js writes to standard error if a module throws a value that is not an error.
  const probe = `import "data:text/javascript,throw Error('linked')"; import ${JSON.stringify(url)};`;
  const probeUrl = `data:text/javascript,${encodeURIComponent(probe)}`;
  const thrown = await importNatively(probeUrl).catch((error: unknown) => error);
  return (thrown as Error).message === "linked";
}
