import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { emitWarning } from "@quorate/runtime";

/** By URL. Like the module cache of Node.js, it keeps an entry for as long as the thread lives. */
const firstDigests = new Map<string, string>();

/**
 * Call this before loading a job's module to plan a run. This thread keeps the version that it
 * loaded first, whereas the threads that run the tasks load the current one.
 */
export function warnIfEdited(url: string): void {
  const digest = digestOf(url);
  if (digest === undefined) return;
  if (!firstDigests.has(url)) firstDigests.set(url, digest);
  if (firstDigests.get(url) === digest) return;
  const path = fileURLToPath(url);
  const message =
    `${path} has changed since this process loaded it, so the tasks run the new code ` +
    "on the inputs and steps of the old code; restart this process";
  emitWarning("QUORATE_JOB_EDITED", message, { path });
}

function digestOf(url: string): string | undefined {
  try {
    return createHash("sha256")
      .update(readFileSync(new URL(url)))
      .digest("hex");
  } catch {
    return undefined; // It is not a file, or loading it reports the error.
  }
}
