/**
 * The command `quorate`.
 *
 * @packageDocumentation
 */
import {
  addClusterCommands,
  addFileCommands,
  addProcesses,
  Command,
  runProgram,
} from "@quorate/cluster/commands";
import type { ClusterStatus } from "./gateway.ts";
import { FORMAT } from "./cluster-format.ts";
import { addReportCommands, addUpCommand, counterTable } from "@quorate/food-ordering/commands";

/** What runs on each machine, by the file of a cluster. */
const PROCESSES = {
  node: "Run a node of a cluster: it keeps the data.",
  service: "Run an order service of a cluster.",
  dispatcher: "Run a dispatcher of a cluster: it sends couriers.",
  streamer: "Run the process of a cluster that counts orders while they come.",
  gateway: "Run a gateway of a cluster: orders, the page and these commands go there.",
};

/** Runs the command that `argv` (as of `process.argv`) asks for, and sets `process.exitCode`. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const program = new Command("quorate")
    .description("A food-ordering platform in miniature, on a replicated store of real processes.")
    .addHelpText("after", "\nStart with `quorate up`; `quorate up --help` has examples.");
  addUpCommand(program, async (options) => (await import("./cluster.ts")).startCluster(options));
  addClusterCommands<ClusterStatus>(program, {
    format: FORMAT,
    counted: "orders",
    tables: ({ live }) => (live ? [counterTable(live)] : []),
  });
  addReportCommands(program, FORMAT);
  addFileCommands(program, FORMAT);
  // What a command does is loaded when it is known which: help and usage errors come at once.
  addProcesses(program, PROCESSES, async (name, options) =>
    (await import("./machines.ts")).runOnMachine(name, options),
  );
  await runProgram(program, argv);
}
