/** Keeps a run on the code that it started with, and fails it where that is not possible. */
import { fileURLToPath } from "node:url";
import { MapReduceError } from "../mapreduce-error.ts";
import { jobFiles, realUrl } from "./job-files.ts";

/** The code with which a run started. It is journaled, and sent with each task. */
export interface JobVersion {
  /** The module's URL without symbolic links. Another machine may not have it. */
  readonly url: string;
  /** One for each of `jobFiles`, in that order. They do not depend on the job's directory. */
  readonly digests: readonly string[];
}

/** Returns `undefined` if the module is not a file. */
export function currentVersion(module: string): JobVersion | undefined {
  const url = realUrl(module);
  const digests = Array.from(jobFiles(url).values(), ({ digest }) => digest);
  return digests.length > 0 ? { url, digests } : undefined;
}

/**
 * Returns the URL from which to load the job. A deployment may have moved a symbolic link in
 * `module` to a new release, that is, another directory of code. The run stays on `version.url`
 * while the files there are unchanged, and otherwise uses the link's current target.
 */
export function releaseUrl(module: string, version: JobVersion | undefined): string {
  const current = realUrl(module);
  if (!version || version.url === current) return current;
  return changedFile(version.url, version) === undefined ? version.url : current;
}

/**
 * Calls `load` with the `releaseUrl`, then with the current target of `module`, and then with
 * `module` itself, until one succeeds. An old release may have lost its packages, and a loader may
 * look for them next to a symbolic link instead of its target.
 */
export async function loadRelease<T>(
  module: string,
  version: JobVersion | undefined,
  load: (url: string) => Promise<T>,
): Promise<T> {
  for (const url of new Set([releaseUrl(module, version), realUrl(module)])) {
    if (url === module) break;
    try {
      return await load(url);
    } catch (error) {
      if (url === realUrl(module) && wouldRunAgain(url, error)) throw error;
      // Otherwise the last attempt reports the error, with the path that the user gave.
    }
  }
  return load(module);
}

/**
 * Whether loading a failed module through a link could only repeat its side effects. Node.js caches
 * the failure, but jiti does not. A missing import is the one error that another path can fix.
 */
function wouldRunAgain(url: string, error: unknown): boolean {
  const { code } = Object((error as Error).cause) as NodeJS.ErrnoException;
  return /\.[cm]?ts($|[?#])/.test(url) && !String(code).endsWith("MODULE_NOT_FOUND");
}

/**
 * Call this after loading `url`, so that it also notices an edit during the load.
 *
 * @throws {MapReduceError} `invalid-job` if the code at `url` is not `version`.
 */
export function requireVersion(url: string, version: JobVersion | undefined): void {
  const path = version && changedFile(url, version);
  if (path === undefined) return;
  throw new MapReduceError(
    "invalid-job",
    `${path} is not the version with which this run started; run the job again (on a cluster, ` +
      "with a new job ID and journal), and deploy each release to its own directory",
  );
}

/** Returns the path of the first file that differs. */
function changedFile(entry: string, { digests }: JobVersion): string | undefined {
  const files = [...jobFiles(entry)];
  const changed = files.find(([, { digest }], index) => digest !== digests[index])?.[0];
  if (changed !== undefined) return fileURLToPath(changed);
  if (files.length === digests.length) return undefined;
  return entry.startsWith("file:") ? fileURLToPath(entry) : entry;
}
