/** The command line, also for sibling packages. Any release can change it. */
import { runProgram as runAnyProgram } from "@quorate/runtime/command-line/internal";
import { is, messageOf, required } from "@quorate/runtime/options/internal";
import type { Command } from "commander";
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
export type { FileList } from "../administration/file-routes.ts";
export { dashboardLink } from "../admin-token.ts";
export { timeOf } from "./backup-commands.ts";
export { addProcesses } from "./machine-commands.ts";
export { asJson, grouped, printableStrings, show, showRedrawn, tableOf } from "./terminal.ts";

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
 * Parses the command line and runs its command. Every failure has exit code 2. A `ClusterError` is
 * printed without its stack trace.
 *
 * @param argv The command line, in the form of `process.argv`.
 */
export async function runProgram(program: Command, argv: readonly string[]): Promise<void> {
  validate.argument("argv", argv, is.arrayOf(is.string));
  await runAnyProgram(program, argv, (error) => {
    const isUnexpected = error instanceof Error && !(error instanceof ClusterError);
    return { lines: ((isUnexpected && error.stack) || messageOf(error)).split("\n") };
  });
}
