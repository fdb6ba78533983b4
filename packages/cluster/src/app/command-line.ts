/** The command line of a declared cluster: `up`, one command per process, and the admin commands. */
import { dashboardLink } from "../gateway/admin-token.ts";
import type { ClusterCommands } from "../gateway/commands/gateway-commands.ts";
import {
  addClusterCommands,
  addProcesses,
  Command,
  Option,
  runProgram,
  timeOf,
  wholeNumber,
} from "../gateway/commands/index.ts";
import type { FileFormat } from "../nodes/machines/cluster-file-schema.ts";
import type { MachineOptions } from "../nodes/machines/own-process.ts";
import { stderrPrinter } from "../supervisor/process-output.ts";
import { EXIT_INTERRUPTED, stopSignal } from "../supervisor/stop-signal.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import type { StartOptions } from "./declaration.ts";
import { clearDeleted, untilDeleted } from "./deleted-cluster.ts";
import type { LocalCluster } from "./local-cluster.ts";
import { addOperatorCommands } from "./operator-commands.ts";

/** The parts of a `ClusterApp` that its command line uses. */
interface App {
  readonly name: string;
  readonly format: FileFormat<string>;
  readonly commands: Readonly<Record<string, string>>;
  start(options: StartOptions): Promise<RunningCluster>;
  runOnMachine(name: string, options: MachineOptions): Promise<void>;
}

type RunningCluster = Pick<
  LocalCluster,
  "url" | "dataDirectory" | "adminToken" | "instances" | "stop"
> & {
  readonly nodes: { readonly processes: { readonly processes: readonly SupervisedProcess[] } };
};

interface UpFlags {
  readonly data: string;
  readonly nodes?: string;
  readonly port?: number;
  readonly keys?: string;
  readonly restore?: string;
  readonly at?: number;
  readonly rateLimit?: number;
  readonly watch?: true;
  readonly inspect?: string;
  readonly inspectPort?: number;
  readonly demo?: true;
}

/** Runs the command in `argv`, and sets `process.exitCode`. Without a command, prints the help. */
export async function runCommandLine(
  app: App,
  argv: readonly string[],
  checkBackup?: ClusterCommands["checkBackup"],
): Promise<void> {
  const program = new Command(app.name);
  program
    .command("up")
    .description("Run the whole cluster on this machine, until Ctrl-C.")
    .option("--data <directory>", "the data directory", `.${app.name}`)
    .addOption(
      new Option("--nodes <count>", "nodes of a new cluster (default: 3)").choices([
        "1",
        "3",
        "5",
        "7",
      ]),
    )
    .option("--port <number>", "the gateway's port, 0 for any (default: 8080)", wholeNumber(0))
    .option("--keys <directory>", "encrypt the data with the newest key in this directory")
    .option("--restore <place>", "restore a backup from a directory, or s3://BUCKET/PREFIX")
    .option("--at <time>", "with --restore: use the last backup made by then", timeOf)
    .option("--rate-limit <requests>", "maximum requests per second and client", wholeNumber(1))
    .option("--watch", "restart the services and background processes when their code is saved")
    .option("--inspect <name>", "debug a service or background process, as its only instance")
    .option("--inspect-port <number>", "the debugger's port (default: 9229)", wholeNumber(0))
    .option("--demo", "add dashboard buttons that kill, pause and cut off processes")
    .action((flags: UpFlags) => up(app, flags));
  addClusterCommands(program, { format: app.format, checkBackup });
  addProcesses(program, app.commands, (name, options) => app.runOnMachine(name, options));
  addOperatorCommands(program, app.format);
  if (argv.length > 2) await runProgram(program, argv);
  else program.outputHelp();
}

async function up(app: App, { data, nodes, rateLimit, demo, ...flags }: UpFlags): Promise<void> {
  const signal = stopSignal();
  let isUp = false;
  const starting = new AbortController();
  void signal.received.then(() => starting.abort());
  try {
    const cluster = await app.start({
      ...flags,
      directory: data,
      nodes: nodes === undefined ? undefined : Number(nodes),
      rateLimit: rateLimit === undefined ? undefined : { requests: rateLimit, windowMs: 1_000 },
      isDemo: demo,
      requireProcesses: false,
      signal: starting.signal,
    });
    isUp = true;
    const page = `${cluster.url}${app.format.adminPath ?? ""}/`;
    process.stdout.write(`${app.name} is up at ${cluster.url}/ (data: ${cluster.dataDirectory})\n`);
    process.stdout.write(`dashboard: ${dashboardLink(page, cluster)}\n`);
    await runUntil(signal.received, cluster, flags.watch ?? false);
  } catch (error) {
    // Ctrl-C also reaches the children, and kills those that are still loading.
    if (!signal.isReceived || isUp) throw error;
    process.exitCode = EXIT_INTERRUPTED;
  } finally {
    signal.ignore();
  }
}

/** @throws {ClusterError} `wrong-folder` if the cluster was deleted. It has then stopped too. */
async function runUntil(
  stopped: Promise<void>,
  cluster: RunningCluster,
  isWatched: boolean,
): Promise<void> {
  const { dataDirectory } = cluster;
  const nodes = (): readonly SupervisedProcess[] => cluster.nodes.processes.processes;
  const instances = Object.values(cluster.instances).flat();
  // The reloader reports the exits of the instances that it watches.
  const unsubscribes = reportExits(isWatched ? nodes() : [...nodes(), ...instances]);
  const isDeleted = await untilDeleted(dataDirectory, nodes, stopped);
  for (const unsubscribe of unsubscribes) unsubscribe();
  if (!isDeleted) return cluster.stop();
  // The nodes must not acknowledge further writes, or be repaired, while the gateway drains.
  await Promise.all(nodes().map((node) => node.takeDown()));
  await cluster.stop();
  throw await clearDeleted(
    dataDirectory,
    [...nodes(), ...instances].map(({ id }) => id),
  );
}

function reportExits(processes: readonly SupervisedProcess[]): (() => void)[] {
  return processes.map((each) =>
    each.onEvent((event) => {
      if (event.kind === "reported") return;
      const isPlanned = each.isRestarting || each.isStopped;
      const text =
        event.kind === "up"
          ? "is up again"
          : isPlanned
            ? "has stopped as requested"
            : `is down: ${event.reason}`;
      stderrPrinter().print("supervisor", `${each.id} ${text}`);
    }),
  );
}
