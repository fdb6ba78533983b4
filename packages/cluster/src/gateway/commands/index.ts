/** The command line, also for sibling packages. Any release can change it. */
import { is, messageOf, required } from "@quorate/runtime/options/internal";
import { addVersionOption } from "@quorate/runtime/version/internal";
import type { Command } from "commander";
import pc from "picocolors";
import { ClusterError, validate } from "../../cluster-error.ts";
import { addGatewayCommands, type ClusterCommands } from "./gateway-commands.ts";
import { addKeyCommands } from "./key-commands.ts";
import { addMachineCommands } from "./machine-commands.ts";
import type { ShownStatus } from "./status-tables.ts";

export { Command, Option } from "commander";
export {
  askGateway,
  type GatewayCall,
  gatewayCommand,
  type GatewayOptions,
  sendToGateway,
  wholeNumber,
} from "./ask-gateway.ts";
export { dashboardLink } from "../admin-token.ts";
export { timeOf } from "./backup-commands.ts";
export { addProcesses } from "./machine-commands.ts";
export { asJson, grouped, printable, show, showRedrawn, tableOf } from "./terminal.ts";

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
    checkBackup: is.function,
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
