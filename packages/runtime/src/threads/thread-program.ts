import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import type { WorkerOptions } from "node:worker_threads";
import { checkPackageFile, moduleUrl } from "../package-files.ts";

/** Not written as a literal in the call, where webpack would try to bundle it. */
const LOADER = "@oxc-node/core";

/** The location of a thread's main module, relative to the calling module. */
export interface ThreadModule {
  /** Path in the sources, such as `./thread-main.ts`. */
  readonly source: string;
  /** Path in the build output, relative to the chunk that contains the calling module. */
  readonly built: string;
  /** If set, creates the error to throw when the built module is missing, as after bundling. */
  readonly createError?: (message: string) => Error;
}

/** Arguments for `new Worker(program, options)`. */
export interface ThreadProgram {
  readonly program: URL | string;
  readonly options: WorkerOptions;
}

/**
 * Returns the program of a worker thread, for a package that runs either built or from its sources.
 *
 * For a built package, the program is the module's URL. From the sources, it is a line of code
 * that first registers `@oxc-node/core`, and the export condition `@quorate/source` is set.
 *
 * @param importMetaUrl `import.meta.url` of the calling module. A CommonJS bundle has none.
 * @throws Error `MODULE_NOT_FOUND` if the package runs from its sources without `@oxc-node/core`.
 * @example
 * ```ts
 * const { program, options } = threadProgram(import.meta.url, {
 *   source: "./thread-main.ts",
 *   built: "./threads/thread-main.js",
 * });
 * const thread = new Worker(program, { ...options, workerData });
 * ```
 */
export function threadProgram(
  importMetaUrl: string | undefined,
  { source, built, createError }: ThreadModule,
): ThreadProgram {
  const url = moduleUrl(importMetaUrl);
  if (!url.endsWith(".ts")) {
    const program = new URL(built, url);
    if (createError) checkPackageFile(program, createError);
    return { program, options: {} };
  }
  // Evaluated code resolves imports from the working directory, so it needs an absolute URL.
  const core = createRequire(url).resolve(LOADER);
  const loader = JSON.stringify(new URL("register.mjs", pathToFileURL(core)).href);
  const module = JSON.stringify(new URL(source, url).href);
  return {
    program: `import(${loader}).then(() => import(${module}));`,
    options: { eval: true, execArgv: ["--conditions=@quorate/source"] },
  };
}
