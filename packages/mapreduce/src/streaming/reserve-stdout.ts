/** Keeps a job's own messages out of standard output, where they would become records. */
import { Console } from "node:console";
import { syncBuiltinESMExports } from "node:module";

/** The global property that holds the real standard output. */
const RESERVED = "quorate.mapreduce.stdout";

/** Redirects `console` and `process.stdout` to standard error. Returns the real standard output. */
export function reserveStdout(): NodeJS.WriteStream {
  const globals = globalThis as Record<symbol, NodeJS.WriteStream | undefined>;
  const stdout = (globals[Symbol.for(RESERVED)] ??= process.stdout);
  Object.defineProperty(process, "stdout", { value: process.stderr });
  globalThis.console = new Console(process.stderr);
  syncBuiltinESMExports();
  return stdout;
}

/** The same steps as source text, for a packaged job to run before any of its modules. */
export const RESERVE_STDOUT_SOURCE: string = `
import { syncBuiltinESMExports as quorateSyncExports } from "node:module";
globalThis[Symbol.for("${RESERVED}")] = process.stdout;
Object.defineProperty(process, "stdout", { value: process.stderr });
globalThis.console = new console.Console(process.stderr);
quorateSyncExports();`;
