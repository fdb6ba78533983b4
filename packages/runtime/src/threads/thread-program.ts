import type { WorkerOptions } from "node:worker_threads";
import { checkPackageFile, moduleUrl } from "../package-files.ts";
import { hasNodeFlag } from "./node-flags.ts";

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
  readonly program: URL;
  readonly options: WorkerOptions;
}

/**
 * Returns the program of a worker thread, for a package that runs either built or from its sources.
 *
 * From the sources, the thread gets the export condition `@quorate/source`.
 *
 * @param importMetaUrl `import.meta.url` of the calling module. A CommonJS bundle has none.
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
    // A thread inherits this flag, with which Node.js refuses to start from a file.
    return { program: hasNodeFlag("--input-type") ? importerOf(program) : program, options: {} };
  }
  return { program: new URL(source, url), options: { execArgv: ["--conditions=@quorate/source"] } };
}

function importerOf(program: URL): URL {
  const source = `import ${JSON.stringify(program.href)};`;
  return new URL(`data:text/javascript,${encodeURIComponent(source)}`);
}
