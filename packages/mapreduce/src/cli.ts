/**
 * The `quorate-mapreduce` command.
 *
 * @packageDocumentation
 */
export { runCommandLine, runPackagedJob } from "./command-line/run-command-line.ts";
