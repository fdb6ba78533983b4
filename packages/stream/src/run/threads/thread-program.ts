import { checkPackageFile, moduleUrl } from "@quorate/runtime/package-files";
import { type ThreadProgram, threadProgram as programOf } from "@quorate/runtime/threads";
import { StreamError } from "../../stream-error.ts";

/**
 * The program of a worker thread.
 *
 * @throws {StreamError} `worker-failed` if a bundler left it out.
 */
export function threadProgram(): ThreadProgram {
  const built = "./run/threads/thread-main.js";
  const found = programOf(moduleUrl(import.meta.url), { source: "./thread-main.ts", built });
  if (found.program instanceof URL) {
    checkPackageFile(found.program, (message) => new StreamError("worker-failed", message));
  }
  return found;
}
