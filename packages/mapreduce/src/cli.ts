/**
 * The `quorate-mapreduce` command.
 *
 * @packageDocumentation
 */
export { runCommandLine } from "./command-line/run-command-line.ts";
