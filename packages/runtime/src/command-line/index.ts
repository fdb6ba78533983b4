/**
 * Parts that the commands of Quorate's packages share. They can change in any release.
 *
 * @packageDocumentation
 */
export { importModule } from "./import-module.ts";
export {
  colored,
  type JsonFlag,
  printError,
  printLine,
  printLines,
  printRows,
  write,
} from "./output.ts";
export {
  EXIT_INTERRUPTED,
  EXIT_USAGE,
  type Failure,
  runCommand,
  runProgram,
} from "./run-command.ts";
export { describeCommit, versionOf } from "./version.ts";
export { printable } from "../printable.ts";
