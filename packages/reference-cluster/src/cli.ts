/**
 * The `quorate` command.
 *
 * @packageDocumentation
 */
import { resolve } from "node:path";
import {
  addClusterCommands,
  addProcesses,
  Command,
  runProgram,
  wholeNumber,
} from "@quorate/cluster/commands/internal";
import type { ClusterStatus } from "@quorate/food-ordering";
import {
  addFileCommands,
  addReportCommands,
  addUpCommand,
  counterTable,
} from "@quorate/food-ordering/commands/internal";
import { TOPOLOGY } from "./topology.ts";

const NEXT_STEPS = `
  npm install
  npm start

Its README.md explains the project, and how to make it yours.
`;

/** Runs the command in `argv`, which has the form of `process.argv`, and sets `process.exitCode`. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const { format, commands } = TOPOLOGY;
  const program = new Command("quorate")
    .description("Create a cluster of your own, or run the demo: a small food-ordering platform.")
    .addHelpText("after", "\nStart with `quorate up`; `quorate up --help` has examples.");
  addInit(program);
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

function addInit(program: Command): void {
  program
    .command("init")
    .description("Create a project from the recipe: a hotel booking service on eight packages.")
    .argument("<directory>", "a new or empty directory")
    .option("--minimal", "write only a service with one store, one route, one job and one test")
    .action(async (given: string, { minimal }: { readonly minimal?: true }) => {
      const { initProject } = await import("./init.ts");
      const directory = resolve(given);
      await initProject(directory, minimal ? "minimal" : "recipe");
      process.stdout.write(`Created ${directory}. In that directory, run:\n${NEXT_STEPS}`);
    });
}

/** Adds the application's `up` command, and the gateway's `--rate-limit` flag to it. */
function addUp(program: Command): void {
  addUpCommand(program, async (options) => {
    // Loaded on demand, so that help and usage errors appear immediately.
    const { startCluster } = await import("./cluster.ts");
    const requests = up?.getOptionValue("rateLimit") as number | undefined;
    return startCluster({
      ...options,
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
