import { checkPackageFile, moduleUrl } from "@quorate/runtime/package-files";
import { type ThreadProgram, threadProgram as programOf } from "@quorate/runtime/threads";
import { MapReduceError } from "../mapreduce-error.ts";

/**
 * The program of a worker thread.
 *
 * @throws {MapReduceError} `invalid-job` if a bundler left it out.
 */
export function threadProgram(): ThreadProgram {
  const built = "./executors/thread-main.js";
  const found = programOf(moduleUrl(import.meta.url), { source: "./thread-main.ts", built });
  if (found.program instanceof URL) {
    checkPackageFile(found.program, (message) => new MapReduceError("invalid-job", message));
  }
  return found;
}
