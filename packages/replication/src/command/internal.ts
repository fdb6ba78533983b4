/**
 * The `quorate-replicate` command, which `@quorate/raft` and `@quorate/paxos` install.
 *
 * @packageDocumentation
 */
import {
  describeCommit,
  type Failure,
  runCommand,
  versionOf,
  write,
} from "@quorate/runtime/command-line/internal";
import { helpFor, parseCommandLine } from "./command-line.ts";
import { EXIT } from "./command.ts";
import { COMMANDS } from "./commands.ts";

const EXIT_BY_CODE: ReadonlyMap<unknown, number> = new Map([
  ["not-found", EXIT.negative],
  ["history-missing", EXIT.negative],
  ["unavailable", EXIT.unavailable],
  ["overloaded", EXIT.unavailable],
  ["stopped", EXIT.unavailable],
  ["outcome-unknown", EXIT.unknown],
  ["forbidden", EXIT.forbidden],
]);

/** Runs the command in `argv`, which has the form of `process.argv`, and sets `process.exitCode`. */
export function runCommandLine(argv: readonly string[]): Promise<void> {
  return runCommand("quorate-replicate", () => run(argv), explain);
}

async function run(argv: readonly string[]): Promise<void> {
  const { words, command, args, flags } = parseCommandLine(argv.slice(2), COMMANDS, process.env);
  if (flags.version) {
    await write(`${versionOf(argv[1])}\n`);
    process.stderr.write(describeCommit(argv[1]));
  } else if (flags.help || !command) await write(helpFor(words, COMMANDS));
  else process.exitCode = (await command.run(args, flags)) ?? 0;
}

function explain(error: unknown): Failure {
  const { code, name } = Object(error) as { code?: unknown; name?: unknown };
  return { exitCode: (name !== "FileSystemError" && EXIT_BY_CODE.get(code)) || EXIT.rejected };
}
