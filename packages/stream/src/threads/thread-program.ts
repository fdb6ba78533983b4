import { type ThreadProgram, threadProgram as programOf } from "@quorate/runtime/threads/internal";
import { StreamError } from "../base/stream-error.ts";

/**
 * The program of a worker thread.
 *
 * @throws {StreamError} `worker-failed` if a bundler left it out.
 */
export function threadProgram(): ThreadProgram {
  return programOf(import.meta.url, {
    source: "./thread-main.ts",
    built: "./threads/thread-main.js",
    createError: (message) => new StreamError("worker-failed", message),
  });
}
