/**
 * Starts worker threads whose program is a module of the calling package, and forwards their logs.
 *
 * @packageDocumentation
 */
export { hasNodeFlag } from "./node-flags.ts";
export { hasProcessEnded, pidScope } from "./process-ids.ts";
export { type ThreadModule, type ThreadProgram, threadProgram } from "./thread-program.ts";
export { forwardLogs, type LogLine, ThreadLogs } from "./thread-logs.ts";
