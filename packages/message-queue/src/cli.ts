/**
 * The `quorate-queue` command.
 *
 * @packageDocumentation
 */
import {
  EXIT_INTERRUPTED,
  type Failure,
  printLine,
  runProgram,
} from "@quorate/runtime/command-line/internal";
import { addMemberFlags } from "@quorate/replication/member/internal";
import { CleanupStack } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { Command, Option } from "commander";
import { sharedController } from "./client/leader-link.ts";
import { addDeadLetterCommands } from "./commands/dead-letters.ts";
import {
  parseAddress,
  parseInteger,
  parseNodes,
  parseNonEmpty,
  parsePort,
} from "./commands/flags.ts";
import { addJobCommands } from "./commands/jobs.ts";
import { consume, type ConsumeFlags, produce } from "./commands/lines.ts";
import { connect, type NetworkFlags } from "./commands/network.ts";
import { addBackupCommands, addNodeCommands } from "./commands/operations.ts";
import { serve, type ServeFlags } from "./commands/serve.ts";
import { addGroupCommands, addTopicCommands, type WithQueue } from "./commands/topics.ts";
import { ONLY_NODE } from "./node/start-log.ts";
import { hasCode } from "./queue-error.ts";

const DEFAULT_NODES = `${ONLY_NODE}=127.0.0.1:9192`;
const EXAMPLES = `
Examples:
  quorate-queue serve
  quorate-queue topics create orders --partitions 4
  echo '{"dish":"Ramen"}' | quorate-queue produce orders
  quorate-queue consume orders --group kitchen
  quorate-queue jobs count orders --group mail
  quorate-queue dead-letters list orders
  quorate-queue backup orders.backup
  quorate-queue serve --listen 127.0.0.1:7001 --peers 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003`;

/** Runs the command in `argv`, which has the form of `process.argv`, and sets `process.exitCode`. */
export async function runCommandLine(argv: readonly string[]): Promise<void> {
  const program = createProgram();
  const withQueue: WithQueue = async (use) => {
    const cleanup = new CleanupStack();
    try {
      await use(await connect(program.opts<NetworkFlags>(), cleanup));
    } finally {
      await cleanup.run();
    }
  };
  addServeCommand(program);
  addTopicCommands(program, withQueue);
  addMessageCommands(program, withQueue);
  addGroupCommands(program, withQueue);
  addJobCommands(program, withQueue);
  addDeadLetterCommands(program, withQueue);
  addBackupCommands(program, withQueue);
  addNodeCommands(program, withQueue);
  await runProgram(program, argv, explain);
}

function explain(error: unknown): Failure {
  const lines = [messageOf(error)];
  if (hasCode(error, "unavailable"))
    lines.push("Check that `quorate-queue serve` is running at the addresses in --nodes.");
  if (hasCode(error, "unknown")) lines.push("The change may or may not have been applied.");
  return { lines };
}

function createProgram(): Command {
  return new Command("quorate-queue")
    .description("Run and manage a message queue that Kafka clients can use.")
    .configureHelp({ showGlobalOptions: true })
    .addOption(
      new Option(
        "--nodes <list>",
        "HOST:PORT of any nodes, or NAME=HOST:PORT of all named nodes, separated by commas",
      )
        .argParser(parseNodes)
        .default(parseNodes(DEFAULT_NODES), DEFAULT_NODES)
        .env("QUORATE_QUEUE_NODES"),
    )
    .option("--name <name>", "the named node to serve, or the name in this command's certificate")
    .option("--cluster-name <name>", "processes connect only if this matches", parseNonEmpty)
    .option("--ca <file>", "TLS: the certificate authority that signed all certificates")
    .option("--cert <file>", "TLS: this process's certificate")
    .option("--key <file>", "TLS: this process's private key")
    .addHelpText("after", EXAMPLES);
}

function addServeCommand(program: Command): void {
  const serveCommand = program
    .command("serve")
    .description("Run a node until Ctrl-C.")
    .option("--data <directory>", "data directory", parseNonEmpty, "queue-data");
  addMemberFlags(serveCommand, parseAddress, parseInteger);
  serveCommand
    .option("--port <port>", "port for Kafka clients", parsePort, 9_092)
    .option("--host <host>", "address to listen on for Kafka clients", "127.0.0.1")
    .option("--advertise <host:port>", "address to advertise to Kafka clients", parseAddress)
    .option("--users <file>", "SASL users, one NAME:PASSWORD per line")
    .option("--insecure", "allow addresses other than loopback without TLS and users")
    .option("--partitions <count>", "partitions of automatically created topics", parseInteger, 1)
    .action((_, command: Command) => serve(command.optsWithGlobals<ServeFlags>(), interruption()));
}

function addMessageCommands(program: Command, withQueue: WithQueue): void {
  program
    .command("produce <topic>")
    .description("Publish each non-empty line of standard input.")
    .option("--key-separator <text>", "split each line into key and value here", parseNonEmpty)
    .action((name: string, { keySeparator }: { readonly keySeparator?: string }) =>
      withQueue(async (queue) =>
        printLine(`${await produce(queue, name, process.stdin, keySeparator)} stored`),
      ),
    );
  program
    .command("consume <topic>")
    .description("Print a topic's messages, one per line.")
    .option("--follow", "wait for new messages until Ctrl-C")
    .option("--group <group>", "follow as a member of this group, from its position")
    .addOption(
      new Option("--from <where>", "where to start")
        .choices(["earliest", "latest"])
        .default("earliest"),
    )
    .option("--json", "print JSON with keys, headers and offsets")
    .action((name: string, flags: ConsumeFlags) =>
      withQueue(async (queue) => {
        const signal = interruption();
        await consume(queue, name, flags, signal);
        // Ctrl-C is the normal way to stop following, but otherwise the output is incomplete.
        if (signal.aborted && !flags.follow && flags.group === undefined)
          process.exitCode = EXIT_INTERRUPTED;
      }),
    );
}

/** Returns a signal that aborts on the first Ctrl-C or SIGTERM. A second one kills the process. */
function interruption(): AbortSignal {
  const controller = sharedController();
  for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => controller.abort());
  return controller.signal;
}
