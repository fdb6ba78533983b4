/**
 * Locates the files that a package loads by URL: thread programs, pages and scripts. A bundler does
 * not copy them, so their absence is reported as a bundling problem.
 *
 * @packageDocumentation
 */
import { existsSync } from "node:fs";
import { fileURLToPath, pathToFileURL } from "node:url";

/** The remedy for every problem that bundling causes, for error messages. */
export const KEEP_EXTERNAL =
  'keep "quorate" and "@quorate/*" external in the bundler (esbuild: --packages=external)';

/**
 * Returns the URL of the calling module. In a CommonJS bundle, `import.meta.url` is undefined, and
 * the result is the URL of the bundle.
 */
export function moduleUrl(importMetaUrl: string | undefined): string {
  return importMetaUrl ?? pathToFileURL(__filename).href;
}

/** Throws the error that `createError` returns unless the file exists. */
export function checkPackageFile(
  file: URL | string,
  createError: (message: string) => Error,
): void {
  if (existsSync(file)) return;
  const path = typeof file === "string" ? file : fileURLToPath(file);
  throw createError(`${path} not found, probably because Quorate was bundled; ${KEEP_EXTERNAL}`);
}
