/** How every command ends: its exit code, its error message, and a closed or full output. */
import { messageOf } from "../options/describe-value.ts";
import { printable } from "../printable.ts";
import { colored } from "./output.ts";
import { addVersionOption, type VersionedProgram } from "./version.ts";

/** Exit code for an invalid command line, and for a failure without a more specific code. */
export const EXIT_USAGE = 2;
/** The exit code that a shell reports after Ctrl-C. */
export const EXIT_INTERRUPTED = 130;

/** How a command reports an error. */
export interface Failure {
  /** The lines for standard error, which are escaped. @default the error's message */
  readonly lines?: readonly string[];
  /** @default EXIT_USAGE */
  readonly exitCode?: number;
}

/** The part of commander's `Command` that is needed, so that this package does not depend on it. */
interface Program extends VersionedProgram {
  readonly commands: readonly Program[];
  readonly options: readonly { readonly long?: string }[];
  name(): string;
  exitOverride(callback: (exit: { readonly exitCode: number }) => never): unknown;
  configureOutput(output: {
    outputError(text: string, write: (text: string) => void): void;
  }): unknown;
  parseAsync(argv: readonly string[]): Promise<unknown>;
}

/** Stays registered after a command returns, because its last write may still fail. */
let onOutputError: (error: NodeJS.ErrnoException) => void = ignore;

/**
 * Runs a command. If it throws, or if its output cannot be written, prints `NAME: MESSAGE` to
 * standard error and sets `process.exitCode`.
 *
 * A reader that closes the output early, as `| head` does, is no failure. A command that awaits its
 * writes then stops silently, and any other finishes without its output.
 */
export async function runCommand(
  name: string,
  run: () => Promise<unknown>,
  explain: (error: unknown) => Failure = () => ({}),
): Promise<void> {
  const fail = (error: unknown): void => {
    const { lines = [messageOf(error)], exitCode = EXIT_USAGE } = explain(error);
    const prefix = colored("red", `${name}:`, process.stderr);
    process.stderr.write(`${prefix} ${lines.map(printable).join("\n")}\n`);
    process.exitCode = exitCode;
  };
  // Compared by identity, because the `EPIPE` of a socket is a real failure.
  const outputErrors = new WeakSet<object>();
  let hasOutputFailed = false;
  process.stdout.off("error", onOutputError);
  onOutputError = (error) => {
    outputErrors.add(error);
    if (error.code === "EPIPE" || hasOutputFailed) return;
    hasOutputFailed = true;
    fail(error);
  };
  process.stdout.on("error", onOutputError);
  // A failure of standard error cannot be reported anywhere.
  process.stderr.off("error", ignore).on("error", ignore);
  try {
    await run();
  } catch (error) {
    if (!outputErrors.has(error as object)) fail(error);
  }
}

/**
 * Same as `runCommand`, for a program of commander. After `--help` or `--version`, the process exits
 * with 0, and after an invalid command line with `EXIT_USAGE`.
 *
 * Adds `--version`, unless the program or a subcommand has that option.
 *
 * @param argv The command line, in the form of `process.argv`.
 */
export function runProgram(
  program: Program,
  argv: readonly string[],
  explain?: (error: unknown) => Failure,
): Promise<void> {
  const commands = withSubcommands(program);
  // An option of the program would hide a subcommand's option of the same name.
  const options = commands.flatMap((command) => command.options);
  if (!options.some(({ long }) => long === "--version")) addVersionOption(program, argv[1]);
  for (const command of commands) {
    command.exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : EXIT_USAGE));
    command.configureOutput({
      outputError: (text, write) => write(text.split("\n").map(printable).join("\n")),
    });
  }
  return runCommand(program.name(), () => program.parseAsync(argv), explain);
}

function withSubcommands(command: Program): readonly Program[] {
  return [command, ...command.commands.flatMap(withSubcommands)];
}

function ignore(): void {}
