import { fileURLToPath } from "node:url";
import { emitWarning } from "@quorate/runtime/internal";
import { jobFiles } from "./job-files.ts";

/** By URL. Like the module cache of Node.js, it keeps an entry for as long as the thread lives. */
const firstDigests = new Map<string, string>();

/**
 * Call this before loading a job's module to plan a run. This thread keeps the version that it
 * loaded first, whereas the threads that run the tasks load the current one. Also checks the files
 * that the module reaches through relative imports.
 */
export function warnIfEdited(entry: string): void {
  for (const [url, { digest }] of jobFiles(entry)) {
    if (!firstDigests.has(url)) firstDigests.set(url, digest);
    if (firstDigests.get(url) === digest) continue;
    const path = fileURLToPath(url);
    const message =
      `${path} has changed since this process loaded it, so the tasks run the new code ` +
      "on the inputs and steps of the old code; restart this process";
    emitWarning("QUORATE_JOB_EDITED", message, { path });
  }
}
