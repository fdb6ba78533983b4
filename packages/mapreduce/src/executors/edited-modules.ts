import { fileURLToPath } from "node:url";
import { MapReduceError } from "../mapreduce-error.ts";
import { jobFiles } from "./job-files.ts";

/** By real URL. Like the module cache of Node.js, it retains entries until the thread ends. */
const firstDigests = new Map<string, string>();

/**
 * Call this before loading a job's module to plan a run. This thread keeps the version that it
 * loaded first, whereas the threads that run the tasks load the current one. Also checks the files
 * that the module reaches through relative imports.
 *
 * @throws {MapReduceError} `invalid-job` if a file has changed since this thread loaded it.
 */
export function rejectEditedModules(entry: string): void {
  for (const { location, digest } of jobFiles(entry).values()) {
    if (firstDigests.getOrInsert(location, digest) === digest) continue;
    throw new MapReduceError(
      "invalid-job",
      `${fileURLToPath(location)} has changed since this process loaded it, so the old code ` +
        "would plan the tasks of the new code; restart this process",
    );
  }
}
