/**
 * The `quorate` command.
 *
 * @packageDocumentation
 */
import {
  addClusterCommands,
  addFileCommands,
  addProcesses,
  Command,
  runProgram,
  wholeNumber,
} from "@quorate/cluster/commands";
import type { ClusterStatus } from "@quorate/food-ordering";
import { addReportCommands, addUpCommand, counterTable } from "@quorate/food-ordering/commands";
import type { ClusterOptions } from "./cluster.ts";
import { TOPOLOGY } from "./topology.ts";

/** Runs the command in `argv`, which has the form of `process.argv`, and sets `process.exitCode`. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const { format, commands } = TOPOLOGY;
  const program = new Command("quorate")
    .description("A small food-ordering platform on a replicated store of real processes.")
    .addHelpText("after", "\nStart with `quorate up`; `quorate up --help` has examples.");
  addUp(program);
  addClusterCommands<ClusterStatus>(program, {
    format,
    counted: "orders",
    tables: ({ live }) => (live ? [counterTable(live)] : []),
  });
  addReportCommands(program, format);
  addFileCommands(program, format);
  addProcesses(program, commands, (name, options) => TOPOLOGY.runOnMachine(name, options));
  await runProgram(program, argv);
}

/** Adds the application's `up` command, and the gateway's `--rate-limit` flag to it. */
function addUp(program: Command): void {
  addUpCommand(program, async (flags) => {
    // Loaded on demand, so that help and usage errors appear immediately.
    const { CLUSTER_OPTIONS, startCluster } = await import("./cluster.ts");
    // The other flags configure the load, and `startCluster` would warn about them.
    const known = Object.entries(flags).filter(([name]) => name in CLUSTER_OPTIONS);
    const requests = up?.getOptionValue("rateLimit") as number | undefined;
    return startCluster({
      ...(Object.fromEntries(known) as unknown as ClusterOptions),
      rateLimit: requests === undefined ? undefined : { requests, windowMs: 1_000 },
    });
  });
  const up = program.commands.find((command) => command.name() === "up");
  up?.option(
    "--rate-limit <requests>",
    "maximum requests per second and client, including the load (default: no limit)",
    wholeNumber(1),
  );
}
