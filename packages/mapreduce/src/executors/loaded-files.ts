/**
 * The thread that plans runs keeps the version of a module that it loaded first, whereas the
 * threads that run the tasks load the current one.
 */
import nodeModule from "node:module";
import { fileURLToPath } from "node:url";
import { MapReduceError } from "../mapreduce-error.ts";
import { type JobFile, jobFiles } from "./job-files.ts";

/** By real URL. Like the module cache of Node.js, it retains entries until the thread ends. */
const loadedDigests = new Map<string, string>();

/**
 * Calls `load`, which loads a job's module, and records which of the job's files that has loaded.
 * A file that only the tasks import, such as side data in `setup`, may change between runs.
 *
 * @throws {MapReduceError} `invalid-job` if a file has changed since this thread loaded it.
 */
export async function loadUnlessEdited<T>(entry: string, load: () => Promise<T>): Promise<T> {
  const files = jobFiles(entry);
  for (const { location, digest } of files.values()) {
    if ((loadedDigests.get(location) ?? digest) === digest) continue;
    throw new MapReduceError(
      "invalid-job",
      `${fileURLToPath(location)} has changed since this process loaded it, so the old code ` +
        "would plan the tasks of the new code; restart this process",
    );
  }
  const seen: Observed = { resolved: new Set(), loaded: new Set() };
  const hooks = nodeModule.registerHooks?.({
    resolve(specifier, context, next) {
      const result = next(specifier, context);
      seen.resolved.add(result.url);
      return result;
    },
    load(url, context, next) {
      seen.loaded.add(url);
      return next(url, context);
    },
  });
  try {
    return await load();
  } finally {
    hooks?.deregister();
    record(files, seen);
  }
}

/** The URLs that Node.js has resolved during a load, and those of them that it had not cached. */
interface Observed {
  readonly resolved: Set<string>;
  readonly loaded: Set<string>;
}

/** A file that was loaded unobserved, earlier or by another loader, may have used all its imports. */
function record(files: ReadonlyMap<string, JobFile>, { resolved, loaded }: Observed): void {
  const used = new Set(
    [...files.values()].filter(({ location }, at) => at === 0 || resolved.has(location)),
  );
  for (const { location, digest, imports } of used) {
    if (loadedDigests.has(location)) continue;
    loadedDigests.set(location, digest);
    if (loaded.has(location) && !isTranspiled(location)) continue;
    for (const url of imports) if (files.has(url)) used.add(files.get(url)!);
  }
}

/** jiti takes over a TypeScript file that Node.js cannot run, and enters it in this cache. */
function isTranspiled(url: string): boolean {
  return /\.[cm]?tsx?$/.test(url) && fileURLToPath(url) in nodeModule.createRequire(url).cache;
}
