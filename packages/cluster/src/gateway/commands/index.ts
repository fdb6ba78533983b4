/**
 * Administration commands for your own command-line program. They manage a running cluster through
 * its gateway, and create the certificates, tokens and keys for a new one.
 *
 * @example
 * ```ts fragment
 * import { addClusterCommands, Command, runProgram } from "@quorate/cluster/commands";
 *
 * const program = new Command("stock");
 * addClusterCommands(program, { format: FORMAT }); // status, config, nodes, backup, locks, keys, …
 * await runProgram(program, process.argv);
 * ```
 *
 * @packageDocumentation
 * @internal
 */
import { is, messageOf, required } from "@quorate/runtime/options/internal";
import { addVersionOption } from "@quorate/runtime/version/internal";
import type { Command } from "commander";
import pc from "picocolors";
import { ClusterError, validate } from "../../cluster-error.ts";
import { addGatewayCommands, type ClusterCommands } from "./gateway-commands.ts";
import { addKeyCommands } from "./key-commands.ts";
import { addMachineCommands } from "./machine-commands.ts";
import type { ShownStatus } from "./status-tables.ts";

export {
  Command,
  /** @internal */
  Option,
} from "commander";
export type {
  /** @internal */
  ClusterCommands,
} from "./gateway-commands.ts";
export { type RestoredStore, restoreBackups, timeOf } from "./backup-commands.ts";
export {
  /** @internal */
  addProcesses,
} from "./machine-commands.ts";
export {
  /** @internal */
  addFileCommands,
} from "./file-commands.ts";
export {
  askGateway,
  type GatewayCall,
  gatewayCommand,
  type GatewayOptions,
  wholeNumber,
} from "./ask-gateway.ts";
export type { ShownLock, ShownStatus } from "./status-tables.ts";
export { asJson, grouped, printable, show, showRedrawn, tableOf, type View } from "./terminal.ts";

/** Exit code for an invalid command line, and for a command that throws. */
const EXIT_FAILURE = 2;

/** Adds `status`, `config`, `nodes`, `backup`, `locks`, `keys`, `certs` and `token` to a program. */
export function addClusterCommands<Status extends ShownStatus = ShownStatus>(
  program: Command,
  cluster: ClusterCommands<Status>,
): void {
  validate.argument("program", program, is.object("a commander Command", ["command"]));
  validate.options("addClusterCommands", cluster, {
    format: required(is.object("a cluster file format")),
    counted: is.string,
    tables: is.function,
  });
  addGatewayCommands(program, cluster);
  addKeyCommands(program, cluster.format);
  addMachineCommands(program, cluster.format);
}

/**
 * Parses the command line and runs its command.
 *
 * An invalid command line exits the process with code 2. If the command throws, the error is
 * printed and `process.exitCode` is set to 2. A `ClusterError` is printed without its stack trace.
 *
 * If the reader of its output leaves, as `| head` does, the command finishes without that output.
 *
 * Adds `--version`, unless the program or a subcommand has that option. It prints the version in
 * the `package.json` nearest to the script `argv[1]`, and its `gitHead`, if any, on standard error.
 *
 * @param argv The command line, in the form of `process.argv`.
 */
export async function runProgram(program: Command, argv: readonly string[]): Promise<void> {
  validate.argument("argv", argv, is.arrayOf(is.string));
  const commands = withSubcommands(program);
  // An option of the program would hide a subcommand's option of the same name.
  const hasVersion = commands.some(({ options }) =>
    options.some(({ long }) => long === "--version"),
  );
  if (!hasVersion && program.version() === undefined) addVersionOption(program, argv[1]);
  for (const command of commands) {
    command.exitOverride((exit) => process.exit(exit.exitCode === 0 ? 0 : EXIT_FAILURE));
  }
  for (const output of [process.stdout, process.stderr]) {
    output.off("error", ignoreClosedPipe).on("error", ignoreClosedPipe);
  }
  try {
    await program.parseAsync(argv);
  } catch (error) {
    const isUnexpected = error instanceof Error && !(error instanceof ClusterError);
    const message = (isUnexpected && error.stack) || messageOf(error);
    process.stderr.write(`${pc.red(`${program.name()}:`)} ${message}\n`);
    process.exitCode = EXIT_FAILURE;
  }
}

function ignoreClosedPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== "EPIPE") throw error;
}

function withSubcommands(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(withSubcommands)];
}
