/**
 * The commands of a cluster, for a program of one's own: they look after a cluster that runs, by its gateway, and
 * prepare machines for one.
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
 */
import type { Command } from "commander";
import pc from "picocolors";
import { ClusterError } from "../../cluster-error.ts";
import { addGatewayCommands, type ClusterCommands } from "./gateway-commands.ts";
import { addKeyCommands } from "./key-commands.ts";
import { addMachineCommands } from "./machine-commands.ts";
import type { ShownStatus } from "./status-tables.ts";

export { Command, Option } from "commander";
export type { ClusterCommands } from "./gateway-commands.ts";
export { type RestoredStore, restoreBackups, timeOf } from "./backup-commands.ts";
export { addProcesses } from "./machine-commands.ts";
export { addFileCommands } from "./file-commands.ts";
export {
  askGateway,
  type GatewayCall,
  gatewayCommand,
  type GatewayOptions,
  wholeNumber,
} from "./ask-gateway.ts";
export type { ShownLock, ShownStatus } from "./status-tables.ts";
export { asJson, grouped, printable, show, showRedrawn, tableOf, type View } from "./terminal.ts";

/** Of a wrong command line, or what could not start. */
const EXIT_USAGE = 2;

/** Adds `status`, `config`, `nodes`, `backup`, `locks`, `keys`, `certs` and `token` to a program. */
export function addClusterCommands<Status extends ShownStatus = ShownStatus>(
  program: Command,
  cluster: ClusterCommands<Status>,
): void {
  addGatewayCommands(program, cluster);
  addKeyCommands(program, cluster.format);
  addMachineCommands(program, cluster.format);
}

/**
 * Runs the command that `argv` (as of `process.argv`) asks for. A wrong command line ends the process with exit code 2;
 * so does what a command throws, said in one line if it is a `ClusterError`.
 */
export async function runProgram(program: Command, argv: readonly string[]): Promise<void> {
  for (const command of withSubcommands(program)) {
    command.exitOverride((end) => process.exit(end.exitCode === 0 ? 0 : EXIT_USAGE));
  }
  try {
    await program.parseAsync(argv);
  } catch (error) {
    const message = error instanceof ClusterError ? error.message : String((error as Error).stack);
    process.stderr.write(`${pc.red(`${program.name()}:`)} ${message}\n`);
    process.exitCode = EXIT_USAGE;
  }
}

function withSubcommands(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(withSubcommands)];
}
